import { setAliases, type Aliases, type EntityRef, type EntityType } from '../lib/entity.ts';
import { ask, get } from './http.ts';

export type { EntityRef, EntityType };
export type Signal = 'metrics' | 'logs' | 'traces' | 'capture';

export interface Entity extends EntityRef {
  display_name: string;
  /** Its page. */
  path: string;
  /** Empty for an entity that labels name but the index does not know. */
  signals: Signal[];
  /** The end of the newest scanned interval with data: an upper bound, not a health signal. */
  last_seen_ms: number;
}

export interface Selectors {
  /** PromQL selectors without a metric name, such as `{job="shop/api"}`. Its series are their union. */
  metrics: string[];
  /** Of a service: the selector for `belfry_service_*`. Otherwise ''. */
  service_metrics: string;
  /** A LogQL log query; pipeline stages can be appended. */
  logs: string;
  /** A TraceQL condition without braces; `&& …` can be appended. */
  traces: string;
  /** Arguments of PxL scripts, for captured requests and profiles: `service`, `pod`, `node`. */
  capture: Record<string, string>;
  /** The labels of its alarms and events, for routes and silences. */
  alarms: Record<string, string>;
}

export interface EntityDetail extends Entity {
  /** Other names in the data, such as the scrape address of a host. */
  aliases: string[];
  selectors: Selectors;
  relations: { relation: 'runs_on' | 'runs' | 'calls' | 'called_by'; entity: Entity }[];
  /** Entities of the same type and name in other namespaces or environments. */
  alternatives: Entity[];
}

export interface EntityList {
  entities: Entity[];
  /** Before `limit`. */
  total: number;
}

const BASE = '/api/v1/belfry';
const search = (params: Record<string, string | number | undefined>): URLSearchParams =>
  new URLSearchParams(
    Object.entries(params).flatMap(([key, value]) => (value ? [[key, String(value)]] : [])),
  );

/** `environment` keeps the entities of that environment and those without any. `limit` defaults to 2,000. */
export const listEntities = (
  filter: {
    type?: EntityType;
    environment?: string;
    search?: string;
    since_ms?: number;
    limit?: number;
  },
  signal?: AbortSignal,
): Promise<EntityList> => get(`${BASE}/entities?${search(filter)}`, signal);

/**
 * Returns the best match if the namespace or environment is omitted. An entity that the index does not know has no
 * `signals`, and selectors that follow from its name.
 */
export const getEntity = (
  { type, name, namespace, environment }: Pick<EntityRef, 'type' | 'name'> & Partial<EntityRef>,
  signal?: AbortSignal,
): Promise<EntityDetail> =>
  get(`${BASE}/entities/lookup?${search({ type, name, namespace, environment })}`, signal);

export const listEnvironments = async (signal?: AbortSignal): Promise<string[]> =>
  (await get<{ environments: string[] }>(`${BASE}/environments`, signal)).environments;

/**
 * For each item, the entities that its labels or resource attributes name, service first and host last. An aggregate has
 * no labels left, so the equality matchers of `query` (any language) count too.
 */
export const resolveEntities = async (
  items: readonly { labels: Readonly<Record<string, string>>; query?: string }[],
  signal?: AbortSignal,
): Promise<Entity[][]> =>
  (
    await ask<{ results: Entity[][] }>(`${BASE}/entities/resolve`, {
      method: 'POST',
      body: { items },
      signal,
    })
  ).body.results;

/** The shell awaits this once before it shows a page; `lib/entity.ts` then reads labels synchronously. */
export const loadAliases = async (): Promise<void> =>
  setAliases((await get<{ aliases: Aliases }>(`${BASE}/entities/aliases`)).aliases);
