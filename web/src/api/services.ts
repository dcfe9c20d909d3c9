// Services as their spans tell of them: what each was asked, and who calls whom, in any range of time.
import type { Range } from '../lib/timespec.ts';
import type { Labels } from '../lib/series.ts';
import { resolveEntities } from './entities.ts';
import { get, qs } from './http.ts';
import type {
  Responses,
  ServiceScope as Scope,
  CallStats as Calls,
  Service,
  Operation,
  ServiceEdge as Edge,
  ServiceNode as Node,
  ServiceGraph as Graph,
  OperationEdge,
  OperationGraph,
} from './types.ts';

export type { Scope, Calls, Service, Operation, Edge, Node, Graph, OperationEdge, OperationGraph };

/** An omitted field matches every value, and '' matches the services that have none. */
export interface ScopeFilter {
  namespace?: string | undefined;
  environment?: string | undefined;
}

const B = '/api/v1/belfry/services';
const within = (r: Range): string =>
  qs({ start: (r.fromMs / 1000).toFixed(3), end: (r.toMs / 1000).toFixed(3) });

const scoped = (scope: ScopeFilter): string =>
  (['namespace', 'environment'] as const)
    .map((key) => {
      const value = scope[key];
      return value === undefined ? '' : `&${key}=${encodeURIComponent(value)}`;
    })
    .join('');

/** Capture stores a database as a service with the name of its program. Gives each the name of its entity, and returns them. */
async function renameDependencies<T extends Service | Node>(
  services: T[],
  s?: AbortSignal,
): Promise<T[]> {
  if (!services.length) return [];
  const items = services.map((n) => ({ labels: { service: n.name, environment: n.environment } })),
    // The page is still useful with the stored names.
    entities = await resolveEntities(items, s).catch(() => []);
  return services.flatMap((service, i) => {
    const entity = entities[i]?.[0];
    return entity?.type === 'dependency' ? [Object.assign(service, { name: entity.name })] : [];
  });
}

export async function listServices(
  r: Range,
  s?: AbortSignal,
  scope: ScopeFilter = {},
): Promise<Service[]> {
  const { services } = await get<Responses['GET services']>(B + within(r) + scoped(scope), s);
  await renameDependencies(services, s);
  return services;
}
export async function getGraph(r: Range, s?: AbortSignal, scope: ScopeFilter = {}): Promise<Graph> {
  const g = await get<Graph>(`${B}/graph${within(r)}${scoped(scope)}`, s),
    services = g.nodes.filter((n) => n.kind === 'service');
  for (const node of await renameDependencies(services, s)) {
    const inbound = g.edges.filter((e) => e.server_id === node.id);
    node.kind = inbound.some((e) => e.type === 'message') ? 'queue' : 'database';
    for (const e of inbound) e.server = node.name;
    for (const e of g.edges) if (e.client_id === node.id) e.client = node.name;
  }
  return g;
}
export const listOperations = async (
  service: string,
  r: Range,
  s?: AbortSignal,
  scope: ScopeFilter = {},
): Promise<Operation[]> =>
  (
    await get<Responses['GET services/:service/operations']>(
      `${B}/${encodeURIComponent(service)}/operations${within(r)}${scoped(scope)}`,
      s,
    )
  ).operations;

/** The calls from and to a service by operation, the busiest first. */
export const getOperationGraph = (
  service: string,
  traceql: string,
  r: Range,
  s?: AbortSignal,
): Promise<OperationGraph> =>
  get<OperationGraph>(
    `/api/v1/belfry/traces/graph${within(r)}&${new URLSearchParams({ service, q: traceql })}`,
    s,
  );

/** A span that stands for many. */
export interface Example {
  traceId: string;
  operation: string;
  failed: boolean;
  timeMs: number;
  seconds: number;
}
interface ExemplarSeries {
  seriesLabels: Labels;
  exemplars: { labels: Labels; value: string; timestamp: number }[];
}
/** The traces of a selector's latency, the newest first. */
export async function listExamples(
  selector: string,
  r: Range,
  s?: AbortSignal,
): Promise<Example[]> {
  const a = await get<{ data: ExemplarSeries[] }>(
    '/api/v1/query_exemplars' +
      qs({
        query: `traces_spanmetrics_latency_bucket{${selector}}`,
        start: (r.fromMs / 1000).toFixed(3),
        end: (r.toMs / 1000).toFixed(3),
      }),
    s,
  );
  return a.data
    .flatMap((x) =>
      x.exemplars.map((e) => ({
        traceId: e.labels['trace_id'] ?? '',
        operation: x.seriesLabels['span_name'] ?? '',
        failed: x.seriesLabels['status_code'] === 'STATUS_CODE_ERROR',
        timeMs: e.timestamp * 1000,
        seconds: Number(e.value),
      })),
    )
    .filter((e) => e.traceId)
    .sort((x, y) => y.timeMs - x.timeMs);
}
