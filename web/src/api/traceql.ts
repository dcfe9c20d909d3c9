// TraceQL for panels of dashboards: curves of its metrics functions by Tempo's API, tables of traces by the list of traces.
import type { Labels } from '../lib/series.ts';
import type { Range } from '../lib/timespec.ts';
import { asksNumbers } from '../lib/traceql.ts';
import { get, qs } from './http.ts';
import type { InstantData, RangeResult, Reply } from './prom.ts';
import { listTraces, type Seen } from './traces.ts';

interface TempoValue {
  stringValue?: string;
  intValue?: string | number;
  doubleValue?: number;
  boolValue?: boolean;
}
interface TempoSeries {
  labels?: { key: string; value: TempoValue }[];
  samples?: { timestampMs: string | number; value?: number }[];
}
const labelsOf = (s: TempoSeries): Labels =>
  Object.fromEntries(
    (s.labels ?? []).map(({ key, value: v }) => [
      key,
      String(v.stringValue ?? v.intValue ?? v.doubleValue ?? v.boolValue ?? ''),
    ]),
  );
/** `message` is Tempo's explanation of a partial result. */
const plain = <T>(data: T, message?: string): Reply<T> => ({
  data,
  notes: message ? [message] : [],
  cost: {},
});

/** A query without a function is drawn as its spans a second. */
export async function traceCurves(
  q: string,
  startMs: number,
  endMs: number,
  stepMs: number,
  signal?: AbortSignal,
): Promise<Reply<{ resultType: string; result: RangeResult[] }>> {
  const answer = await get<{ series?: TempoSeries[]; message?: string }>(
    '/tempo/api/metrics/query_range' +
      qs({
        q: asksNumbers(q) ? q : `${q} | rate()`,
        // A single point counts the step that ends there.
        start: ((startMs < endMs ? startMs : endMs - stepMs) / 1000).toFixed(3),
        end: (endMs / 1000).toFixed(3),
        step: `${stepMs}ms`,
      }),
    signal,
  );
  return plain(
    {
      resultType: 'matrix',
      result: (answer.series ?? []).map((s) => ({
        metric: labelsOf(s),
        values: (s.samples ?? []).map((x): [number, string] => [
          Number(x.timestampMs) / 1000,
          String(x.value ?? 0),
        ]),
      })),
    },
    answer.message,
  );
}

const ROWS = 50;
/** Traces with their durations, or a number over the whole time for each series. */
export async function traceRows(
  q: string,
  startMs: number,
  endMs: number,
  signal?: AbortSignal,
): Promise<Reply<InstantData>> {
  if (asksNumbers(q)) {
    const { series = [], message } = await get<{
      series?: (TempoSeries & { value?: number })[];
      message?: string;
    }>(
      '/tempo/api/metrics/query' +
        qs({ q, start: (startMs / 1000).toFixed(3), end: (endMs / 1000).toFixed(3) }),
      signal,
    );
    return plain(
      {
        resultType: 'vector',
        result: series.map((s) => ({
          metric: labelsOf(s),
          value: [endMs / 1000, String(s.value ?? 0)],
        })),
      },
      message,
    );
  }
  const { traces } = await listTraces(
    { q, range: { fromMs: startMs, toMs: endMs }, limit: ROWS },
    signal,
  );
  return plain({
    resultType: 'vector',
    result: traces.map((t) => ({
      metric: {
        started: new Date(t.start_ms).toISOString(),
        service: t.service,
        operation: t.name,
        trace: t.id,
      },
      value: [t.start_ms / 1000, String(t.duration_ms / 1000)],
    })),
  });
}

/** How many spans of a query have each value of a field, the most frequent first. */
export async function spanCountsBy(
  q: string,
  field: string,
  r: Range,
  signal?: AbortSignal,
): Promise<Seen[]> {
  const { series = [] } = await get<{ series?: (TempoSeries & { value?: number })[] }>(
    '/tempo/api/metrics/query' +
      qs({
        q: `${q || '{}'} | { ${field} != nil } | count_over_time() by(${field})`,
        start: (r.fromMs / 1000).toFixed(3),
        end: (r.toMs / 1000).toFixed(3),
      }),
    signal,
  );
  return series
    .map((s) => ({ name: Object.values(labelsOf(s))[0] ?? '', spans: s.value ?? 0 }))
    .filter((v) => v.spans > 0)
    .sort((a, b) => b.spans - a.spans);
}
