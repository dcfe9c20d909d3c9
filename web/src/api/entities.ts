import { setAliases } from '../lib/entity.ts';
import { ask, get } from './http.ts';
import type {
  Entity,
  EntityDetail,
  EntityList,
  EntityRef,
  EntityType,
  Responses,
} from './types.ts';

export type { Entity, EntityDetail, EntityList, EntityRef, EntityType };
export type { EntitySelectors as Selectors, EntitySignal as Signal } from './types.ts';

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
  (await get<Responses['GET environments']>(`${BASE}/environments`, signal)).environments;

/**
 * For each item, the entities that its labels or resource attributes name, service first and host last. An aggregate has
 * no labels left, so the equality matchers of `query` (any language) count too.
 */
export const resolveEntities = async (
  items: readonly { labels: Readonly<Record<string, string>>; query?: string }[],
  signal?: AbortSignal,
): Promise<Entity[][]> =>
  (
    await ask<Responses['POST entities/resolve']>(`${BASE}/entities/resolve`, {
      method: 'POST',
      body: { items },
      signal,
    })
  ).body.results;

/** The shell awaits this once before it shows a page; `lib/entity.ts` then reads labels synchronously. */
export const loadAliases = async (): Promise<void> =>
  setAliases((await get<Responses['GET entities/aliases']>(`${BASE}/entities/aliases`)).aliases);
