// Logs as Belfry serves them: Loki's API.
import { LEVELS, levelGroup, type Level, type LogRow } from '../lib/logs/line.ts';
import { countOver, type Place, type Places } from '../lib/logs/logql.ts';
import type { Labels } from '../lib/series.ts';
import type { Range } from '../lib/timespec.ts';
import { ask, get, qs } from './http.ts';
import type { InstantData, RangeResult, Reply } from './prom.ts';

const LOKI = '/loki/api/v1/';
const ns = (ms: number): string => `${Math.round(ms)}000000`;
export const within = (r: Range): { start: string; end: string } => ({
  start: ns(r.fromMs),
  end: ns(r.toMs),
});

interface Streams {
  warnings?: string[];
  data: {
    resultType: string;
    result: {
      stream: Labels;
      values: [string, string, { structuredMetadata?: Labels; parsed?: Labels }?][];
    }[];
    stats?: { summary?: { totalBytesProcessed?: number; execTime?: number } };
  };
}
export interface Lines {
  rows: LogRow[];
  /** There may be others beyond them. */
  more: boolean;
  /** Why lines may be missing, such as a corrupt block. */
  warnings: string[];
  bytesRead: number;
  ms: number;
}
export interface LinesAsked {
  query: string;
  /** In nanoseconds; the end is not included. */
  start: string;
  end: string;
  limit: number;
  oldestFirst?: boolean;
  /** Omits unavailable shards, with a warning. */
  partial?: 'true';
}

export async function findLines(p: LinesAsked, signal?: AbortSignal): Promise<Lines> {
  const { query, start, end, limit } = p,
    direction = p.oldestFirst ? 'forward' : 'backward',
    { body } = await ask<Streams>(
      LOKI +
        'query_range' +
        qs({ query, start, end, limit, direction, partial_response: p.partial }),
      { signal, headers: { 'X-Loki-Response-Encoding-Flags': 'categorize-labels' } },
    );
  if (body.data.resultType !== 'streams')
    throw new Error('This is a metric query; it does not return log lines.');
  const rows: LogRow[] = [];
  for (const { stream, values } of body.data.result)
    for (const [timeNs, text, more] of values)
      rows.push({
        timeNs,
        timeMs: Number(timeNs.slice(0, -6)),
        text,
        stream,
        sent: more?.structuredMetadata ?? {},
        read: more?.parsed ?? {},
      });
  // Times have as many digits as each other for the next 260 years. Equal ones stay as the server has them.
  const sign = p.oldestFirst ? 1 : -1;
  rows.sort((a, b) => (a.timeNs === b.timeNs ? 0 : a.timeNs < b.timeNs ? -sign : sign));
  const { totalBytesProcessed = 0, execTime = 0 } = body.data.stats?.summary ?? {};
  return {
    rows,
    more: rows.length >= limit,
    warnings: body.warnings ?? [],
    bytesRead: totalBytesProcessed,
    ms: execTime * 1000,
  };
}
export const linesIn = (
  p: { query: string; range: Range; limit: number; partial?: 'true' },
  signal?: AbortSignal,
): Promise<Lines> => findLines({ ...p, ...within(p.range) }, signal);

export interface FoundLine {
  row: LogRow;
  /** What found it. */
  query: string;
}
/** The newest lines of several queries together. */
export const newestOf = async (
  queries: readonly string[],
  r: Range,
  limit: number,
  signal?: AbortSignal,
): Promise<FoundLine[]> =>
  (await Promise.all(queries.map((query) => linesIn({ query, range: r, limit }, signal))))
    .flatMap((x, i) => x.rows.map((row) => ({ row, query: queries[i]! })))
    .sort((a, b) => b.row.timeMs - a.row.timeMs)
    .slice(0, limit);

interface Series {
  data: { result: { metric: Labels; values?: [number, string][]; value?: [number, string] }[] };
}
export interface Volume {
  stepMs: number;
  /** The begin of each column. */
  timesMs: number[];
  levels: Record<Level, number[]>;
  total: number;
}

/** How many lines a query finds in each column, by level. The range is whole steps; lines before `sinceMs` do not count. */
export async function volumeOf(
  query: string,
  r: Range,
  stepMs: number,
  signal?: AbortSignal,
  sinceMs = r.fromMs,
): Promise<Volume> {
  const columns = Math.max(1, Math.round((r.toMs - r.fromMs) / stepMs)),
    firstEndMs = r.fromMs + stepMs,
    count = async (windowMs: number, startMs: number, endMs: number) =>
      startMs > endMs
        ? []
        : (
            await get<Series>(
              LOKI +
                'query_range' +
                qs({
                  query: `sum by (detected_level) (${countOver(query, `${windowMs}ms`)})`,
                  start: ns(startMs),
                  end: ns(endMs),
                  step: stepMs / 1000,
                }),
              signal,
            )
          ).data.result,
    isTrimmed = sinceMs > r.fromMs,
    parts = await Promise.all([
      isTrimmed ? count(firstEndMs - sinceMs, firstEndMs, firstEndMs) : [],
      count(stepMs, firstEndMs + (isTrimmed ? stepMs : 0), r.fromMs + columns * stepMs),
    ]),
    levels = Object.fromEntries(
      LEVELS.map((l) => [l, new Array<number>(columns).fill(0)]),
    ) as Record<Level, number[]>;
  let total = 0;
  for (const s of parts.flat()) {
    const counts = levels[levelGroup(s.metric.detected_level ?? '')];
    for (const [t, v] of s.values ?? []) {
      // A count stands at the end of its column.
      const i = Math.round((t * 1000 - r.fromMs) / stepMs) - 1;
      if (i < 0 || i >= columns) continue;
      counts[i]! += Number(v);
      total += Number(v);
    }
  }
  return {
    stepMs,
    timesMs: Array.from({ length: columns }, (_, i) => r.fromMs + i * stepMs),
    levels,
    total,
  };
}

const counted = (q: string, ms: number): string =>
  q.trimStart().startsWith('{') ? `sum(${countOver(q, `${ms}ms`)})` : q;
async function metricReply<T>(path: string, signal?: AbortSignal): Promise<Reply<T>> {
  const { data, warnings = [] } = await get<{ data: T; warnings?: string[] }>(LOKI + path, signal);
  return { data, notes: warnings, cost: {} };
}
/** For panels of dashboards; a query for lines is drawn as how many there are in each step. */
export const lineCurves = (
  query: string,
  fromMs: number,
  toMs: number,
  stepMs: number,
  signal?: AbortSignal,
): Promise<Reply<{ resultType: string; result: RangeResult[] }>> =>
  metricReply(
    'query_range' +
      qs({ query: counted(query, stepMs), ...within({ fromMs, toMs }), step: stepMs / 1000 }),
    signal,
  );
const TABLE_MS = 300_000;
export const lineCounts = (
  query: string,
  atMs: number,
  signal?: AbortSignal,
): Promise<Reply<InstantData>> =>
  metricReply('query' + qs({ query: counted(query, TABLE_MS), time: ns(atMs) }), signal);

export interface Counted {
  name: string;
  lines: number;
}
/** The values of a field among the lines of a query, the most frequent first. */
export async function valuesOf(
  query: string,
  field: string,
  r: Range,
  limit: number,
  signal?: AbortSignal,
): Promise<Counted[]> {
  const seconds = Math.max(1, Math.ceil((r.toMs - r.fromMs) / 1000)),
    { data } = await get<Series>(
      LOKI +
        'query' +
        qs({
          query: `topk(${limit}, sum by (${field}) (${countOver(query, `${seconds}s`)}))`,
          time: ns(r.toMs),
        }),
      signal,
    );
  return data.result
    .map((s) => ({
      name: Object.hasOwn(s.metric, field) ? s.metric[field]! : '',
      lines: Number(s.value?.[1] ?? 0),
    }))
    .filter((v) => v.name)
    .sort((a, b) => b.lines - a.lines);
}

export interface Pattern {
  /** As the filter `|>` takes it. */
  text: string;
  level: string;
  lines: number;
  /** In each column of the range. */
  counts: number[];
}
/** What the newest lines of a query have in common. */
export async function patternsOf(
  query: string,
  r: Range,
  stepMs: number,
  signal?: AbortSignal,
): Promise<{ patterns: Pattern[]; completeFromMs: number }> {
  const a = await get<{
      data: { pattern: string; level: string; samples: [number, number][] }[];
      complete_from_ms: number;
    }>(LOKI + 'patterns' + qs({ query, ...within(r), step: stepMs / 1000 }), signal),
    columns = Math.max(1, Math.ceil((r.toMs - r.fromMs) / stepMs));
  return {
    completeFromMs: a.complete_from_ms,
    patterns: a.data.map((p) => {
      const counts = new Array<number>(columns).fill(0);
      for (const [t, n] of p.samples)
        counts[Math.max(0, Math.min(columns - 1, Math.floor((t * 1000 - r.fromMs) / stepMs)))]! +=
          n;
      return {
        text: p.pattern,
        level: p.level,
        lines: p.samples.reduce((n, x) => n + x[1], 0),
        counts,
      };
    }),
  };
}

/** What a label of streams has, among those that a selector finds; '' for all. */
export const logLabelValues = async (
  label: string,
  selector: string,
  r: Range,
  signal?: AbortSignal,
): Promise<string[]> =>
  (
    await get<{ data?: string[] }>(
      `${LOKI}label/${encodeURIComponent(label)}/values` + qs({ query: selector, ...within(r) }),
      signal,
    )
  ).data ?? [];

/** The labels that streams have in a time. */
export async function streamLabels(r: Range, signal?: AbortSignal): Promise<Map<string, Place>> {
  const { data } = await get<{ data?: string[] }>(LOKI + 'labels' + qs(within(r)), signal);
  return new Map((data ?? []).map((l) => [l, 'stream']));
}

/** The labels of streams, and the fields of the newest lines: those that most lines have first. */
export async function placesOf(query: string, r: Range, signal?: AbortSignal): Promise<Places> {
  const [out, fields] = await Promise.all([
    streamLabels(r, signal),
    get<{ fields?: { label: string; lines: number; parsers: string[] | null }[] | null }>(
      LOKI + 'detected_fields' + qs({ query, ...within(r), line_limit: 500, limit: 500 }),
      signal,
    ),
  ]);
  for (const f of (fields.fields ?? []).sort((a, b) => b.lines - a.lines))
    if (!out.has(f.label)) out.set(f.label, ((f.parsers ?? []).join(' | ') || 'sent') as Place);
  return out;
}

/** The uncompressed size of all logs in a range. It is read from the index. */
export const logBytes = async (r: Range, signal?: AbortSignal): Promise<number> =>
  (await get<{ bytes: number }>(LOKI + 'index/stats' + qs({ query: '{}', ...within(r) }), signal))
    .bytes;
