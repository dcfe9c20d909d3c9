// Traces: the list, the picture above it, one trace, and the names that filters may use.
import type { Range } from '../lib/timespec.ts';
import type { Shape } from '../lib/trace/shape.ts';
import type { SpanEvent, TraceData, Value } from '../lib/trace/types.ts';
import { ask, get, getExact, qs } from './http.ts';

const PATH = '/api/v1/belfry/traces';

export interface ServicePart {
  name: string;
  spans: number;
  errors: number;
  /** From the start of the trace to its first span, and from there to the end of its last. */
  after_ms: number;
  lasted_ms: number;
}
export interface MatchedSpan {
  id: string;
  service: string;
  name: string;
  start_ms: number;
  duration_ms: number;
  attributes: readonly (readonly [string, Value])[];
}
export interface TraceRow {
  id: string;
  service: string;
  name: string;
  start_ms: number;
  duration_ms: number;
  spans: number;
  errors: number;
  services: readonly ServicePart[];
  matched: readonly MatchedSpan[];
  matched_spans: number;
}
export interface SpanRow extends MatchedSpan {
  trace: string;
  root_service: string;
  root_name: string;
  kind: string;
  status: string;
}
export type Sort = 'newest' | 'oldest' | 'duration' | 'spans' | 'errors';
export interface Search {
  q: string;
  range: Range;
  sort?: Sort;
  limit?: number;
}
export interface Listed {
  more: boolean;
  /** How many match; unknown when only the newest were looked at. */
  total?: number;
}
const seconds = (r: Range): { start: string; end: string } => ({
  start: String(r.fromMs / 1000),
  end: String(r.toMs / 1000),
});
const asked = (s: Search): string =>
  qs({ q: s.q, ...seconds(s.range), sort: s.sort, limit: s.limit });

export const listTraces = (
  s: Search,
  signal?: AbortSignal,
): Promise<{ traces: TraceRow[] } & Listed> => getExact(PATH + asked(s), signal);
export const listSpans = (
  s: Search,
  signal?: AbortSignal,
): Promise<{ spans: SpanRow[] } & Listed> => getExact(`${PATH}/spans${asked(s)}`, signal);

export interface Overview {
  from_ms: number;
  column_ms: number;
  rows_per_decade: number;
  /** Traces before that were not counted: there are too many. */
  complete_from_ms: number;
  count: number;
  errors: number;
  /** Column, row (from 1 µs up), how many, how many of them with errors, the worst trace. */
  cells: readonly (readonly [number, number, number, number, string])[];
}
export const overviewOf = (
  s: { q: string; range: Range; of: 'traces' | 'spans'; columns: number },
  signal?: AbortSignal,
): Promise<Overview> =>
  get(
    `${PATH}/overview${qs({ q: s.q, ...seconds(s.range), of: s.of, columns: s.columns })}`,
    signal,
  );

const pathOf = (id: string): string => `${PATH}/${encodeURIComponent(id)}`;
/** Its upper spans, or those below `root`. */
export const getPart = (
  id: string,
  p: { root: string; depth?: number; limit?: number },
  signal?: AbortSignal,
): Promise<TraceData> => getExact(pathOf(id) + qs(p), signal);
export const getShape = (id: string, root: string, signal?: AbortSignal): Promise<Shape> =>
  get(pathOf(id) + qs({ format: 'shape', root }), signal);
/** Ids of the spans that have all the words somewhere. */
export const findInTrace = async (id: string, text: string, signal?: AbortSignal) =>
  (await get<{ spans: string[] }>(`${pathOf(id)}/find${qs({ text })}`, signal)).spans;

export interface PlacedEvent extends SpanEvent {
  span: string;
  service: string;
  operation: string;
}
export const eventsOf = (
  id: string,
  limit: number,
  signal?: AbortSignal,
): Promise<{ count: number; events: PlacedEvent[] }> =>
  getExact(`${pathOf(id)}/events${qs({ limit })}`, signal);
/** OpenTelemetry's JSON, to keep or to send elsewhere. */
export const otlpOf = (id: string): Promise<unknown> =>
  get(`${PATH}/${encodeURIComponent(id)}?format=otlp`);

/** As Jaeger's pages save it. It stays text, because parsing would round 64-bit tags. */
export const jaegerOf = async (id: string): Promise<string> =>
  (await ask<string>(`/jaeger/api/traces/${encodeURIComponent(id)}`, { plain: true })).body;

export interface Seen {
  name: string;
  spans: number;
}
export const servicesSeen = async (r: Range, signal?: AbortSignal): Promise<Seen[]> =>
  (await get<{ services: Seen[] }>(`${PATH}/services${qs(seconds(r))}`, signal)).services;
export const operationsSeen = async (
  service: string,
  r: Range,
  signal?: AbortSignal,
): Promise<Seen[]> =>
  (await get<{ operations: Seen[] }>(`${PATH}/operations${qs({ service, ...seconds(r) })}`, signal))
    .operations;
export const attributesSeen = async (
  r: Range,
  signal?: AbortSignal,
  scope?: string,
): Promise<Seen[]> =>
  (await get<{ attributes: Seen[] }>(`${PATH}/attributes${qs({ scope, ...seconds(r) })}`, signal))
    .attributes;
export const valuesSeen = async (key: string, r: Range, signal?: AbortSignal): Promise<Seen[]> =>
  (
    await get<{ values: Seen[] }>(
      `${PATH}/attributes/${encodeURIComponent(key)}/values${qs(seconds(r))}`,
      signal,
    )
  ).values;
