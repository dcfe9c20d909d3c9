// Traces: the list, the picture above it, one trace, and the names that filters may use.
import type { Range } from '../lib/timespec.ts';
import type { Shape } from '../lib/trace/shape.ts';
import type { TraceData } from '../lib/trace/types.ts';
import { ask, get, getExact, qs } from './http.ts';
import type {
  Responses,
  ServicePart,
  MatchedSpan,
  TraceRow,
  SpanRow,
  TraceSort as Sort,
  TraceListing as Listed,
  TraceOverview as Overview,
  PlacedEvent,
  SpanCount as Seen,
} from './types.ts';

export type {
  ServicePart,
  MatchedSpan,
  TraceRow,
  SpanRow,
  Sort,
  Listed,
  Overview,
  PlacedEvent,
  Seen,
};

const PATH = '/api/v1/belfry/traces';

export interface Search {
  q: string;
  range: Range;
  sort?: Sort;
  limit?: number;
}
const seconds = (r: Range): { start: string; end: string } => ({
  start: String(r.fromMs / 1000),
  end: String(r.toMs / 1000),
});
const asked = (s: Search): string =>
  qs({ q: s.q, ...seconds(s.range), sort: s.sort, limit: s.limit });

export const listTraces = (s: Search, signal?: AbortSignal): Promise<Responses['GET traces']> =>
  getExact(PATH + asked(s), signal);
export const listSpans = (
  s: Search,
  signal?: AbortSignal,
): Promise<Responses['GET traces/spans']> => getExact(`${PATH}/spans${asked(s)}`, signal);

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
  (await get<Responses['GET traces/:id/find']>(`${pathOf(id)}/find${qs({ text })}`, signal)).spans;

export const eventsOf = (
  id: string,
  limit: number,
  signal?: AbortSignal,
): Promise<Responses['GET traces/:id/events']> =>
  getExact(`${pathOf(id)}/events${qs({ limit })}`, signal);
/** OpenTelemetry's JSON, to keep or to send elsewhere. */
export const otlpOf = (id: string): Promise<unknown> =>
  get(`${PATH}/${encodeURIComponent(id)}?format=otlp`);

/** As Jaeger's pages save it. It stays text, because parsing would round 64-bit tags. */
export const jaegerOf = async (id: string): Promise<string> =>
  (await ask<string>(`/jaeger/api/traces/${encodeURIComponent(id)}`, { plain: true })).body;

export const servicesSeen = async (r: Range, signal?: AbortSignal): Promise<Seen[]> =>
  (await get<Responses['GET traces/services']>(`${PATH}/services${qs(seconds(r))}`, signal))
    .services;
export const operationsSeen = async (
  service: string,
  r: Range,
  signal?: AbortSignal,
): Promise<Seen[]> =>
  (
    await get<Responses['GET traces/operations']>(
      `${PATH}/operations${qs({ service, ...seconds(r) })}`,
      signal,
    )
  ).operations;
export const attributesSeen = async (
  r: Range,
  signal?: AbortSignal,
  scope?: string,
): Promise<Seen[]> =>
  (
    await get<Responses['GET traces/attributes']>(
      `${PATH}/attributes${qs({ scope, ...seconds(r) })}`,
      signal,
    )
  ).attributes;
export const valuesSeen = async (key: string, r: Range, signal?: AbortSignal): Promise<Seen[]> =>
  (
    await get<Responses['GET traces/attributes/:key/values']>(
      `${PATH}/attributes/${encodeURIComponent(key)}/values${qs(seconds(r))}`,
      signal,
    )
  ).values;
