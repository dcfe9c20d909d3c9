// Services as their spans tell of them: what each was asked, and who calls whom, in any range of time.
import type { Range } from '../lib/timespec.ts';
import type { Labels } from '../lib/series.ts';
import { get, qs } from './http.ts';

export interface Calls {
  calls: number;
  per_s: number;
  /** null without calls. */
  failed_ratio: number | null;
  p50_ms: number | null;
  p95_ms: number | null;
  p99_ms: number | null;
}
/** '' if a service has none. */
export interface Scope {
  namespace: string;
  environment: string;
}
/** An omitted field matches every value, and '' matches the services that have none. */
export interface ScopeFilter {
  namespace?: string | undefined;
  environment?: string | undefined;
}
export interface Service extends Calls, Scope {
  /** '' for spans that name no service, and for services beyond the limit of trends. */
  name: string;
}
export interface Operation extends Calls {
  name: string;
  kind: string;
  /** Names beyond the limit of trends, together. */
  others: boolean;
}
export interface Edge extends Calls {
  client: string;
  server: string;
  /** The `id` of each end's node. */
  client_id: string;
  server_id: string;
  type: 'call' | 'message' | 'database';
}
export interface Node extends Calls, Scope {
  /** Unique in a graph, unlike the name. */
  id: string;
  name: string;
  kind: 'service' | 'user' | 'outside' | 'database' | 'queue';
}
export interface Graph {
  nodes: Node[];
  edges: Edge[];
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

export const listServices = async (
  r: Range,
  s?: AbortSignal,
  scope: ScopeFilter = {},
): Promise<Service[]> =>
  (await get<{ services: Service[] }>(B + within(r) + scoped(scope), s)).services;
export const getGraph = (r: Range, s?: AbortSignal, scope: ScopeFilter = {}): Promise<Graph> =>
  get<Graph>(`${B}/graph${within(r)}${scoped(scope)}`, s);
export const listOperations = async (
  service: string,
  r: Range,
  s?: AbortSignal,
  scope: ScopeFilter = {},
): Promise<Operation[]> =>
  (
    await get<{ operations: Operation[] }>(
      `${B}/${encodeURIComponent(service)}/operations${within(r)}${scoped(scope)}`,
      s,
    )
  ).operations;

export interface OperationEdge {
  client: string;
  client_operation: string;
  server: string;
  server_operation: string;
  calls: number;
  errors: number;
  p95_ms: number;
  /** The trace of the slowest call. */
  trace: string;
}
export interface OperationGraph {
  complete_from_ms: number;
  edges: OperationEdge[];
  more: boolean;
}
/** The calls from and to a service by operation, the busiest first. */
export const getOperationGraph = (
  service: string,
  r: Range,
  s?: AbortSignal,
): Promise<OperationGraph> =>
  get<OperationGraph>(
    `/api/v1/belfry/traces/graph${within(r)}&service=${encodeURIComponent(service)}`,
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
