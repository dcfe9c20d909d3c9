// What a panel shows: its queries with the variables written out, over the page's time, in steps that fit its width.
import { useRef, useState } from 'preact/hooks';
import { throughEnd } from '../../api/grid.ts';
import { RANGE_QUERY } from '../../api/languages.ts';
import { query, type RangeResult } from '../../api/prom.ts';
import { lineCounts, linesIn } from '../../api/logs.ts';
import { traceRows } from '../../api/traceql.ts';
import { heatOfNative, type Heat } from '../../lib/heat.ts';
import { panelRange } from '../../lib/dash/resolve.ts';
import { refOf, requestOf, type QueryResult } from '../../lib/frames/results.ts';
import { toGrid, type Labels, type Matrix } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import { unitFromQuery } from '../../lib/query_unit.ts';
import { unitOfTraceql } from '../../lib/traceql.ts';
import { fmt, type Unit } from '../../lib/units.ts';
import { interpolate, paceUse, scrapeOf, type Moment, type Values } from '../../lib/dash/vars.ts';
import { languageOf, type Language, type Panel, type Query } from '../../lib/dash/model.ts';
import { parseDuration } from '../../lib/timespec.ts';
import { unitOf } from '../../state/catalog.ts';
import { ALARM_WINDOW_S, type ChartQuery } from '../../state/chart_actions.ts';
import { logqlIn } from '../../lib/environment.ts';
import { withBar } from '../../lib/trace/bar.ts';
import { environment } from '../../state/url.ts';
import { filtered } from '../../state/filter.ts';
import { useAsk, type Loaded } from '../../state/live.ts';
import { range, spec } from '../../state/time.ts';
import { param } from '../../state/url.ts';
import { shared } from './ask.ts';
import { paceOf } from './pace.ts';

export interface PanelData {
  /** The steps and the server's notes. Only heatmaps have their series here. */
  m: Matrix;
  results: (QueryResult & { unit: Unit })[];
  exprs: string[];
  alarmQueries?: ChartQuery[];
  unit: Unit;
  /** Of each query. */
  units: readonly Unit[];
  heat: Heat | null;
  native: number;
  fromMs: number;
  toMs: number;
  partial: string;
}
const LEAST_STEP_MS = 1000,
  ONE_VALUE_POINTS = 120,
  END_GRAIN_MS = 5000,
  LINES_MAX = 1000,
  WIDTH_STEP = 120;

/** The queries as they are asked: variables written out, the filters of the search bar in every selector. */
const asAsked = (p: Panel, values: Values, moment: Moment): string[] =>
  shownQueries(p).map((q) => {
    const expr = interpolate(q.expr, values, moment);
    if (languageOf(q) === 'logql') return logqlIn(expr, environment.value);
    if (languageOf(q) === 'traceql') return withBar(expr, [], environment.value);
    return languageOf(q) === 'promql' ? filtered(expr) : expr;
  });
/** With an `$__interval` that does not depend on the time range or the panel's width. */
function alarmQueriesOf(
  p: Panel,
  values: Values,
  at: Moment,
  units: readonly Unit[],
): ChartQuery[] {
  const stepMs = Math.max(ALARM_WINDOW_S * 1000, 2 * at.scrapeMs),
    languages = shownQueries(p).map(languageOf);
  return asAsked(p, values, { ...at, stepMs }).map((query, i) => ({
    query,
    language: languages[i],
    unit: units[i],
  }));
}
const shownQueries = (p: Panel): Panel['queries'] =>
  p.queries.filter((q) => !q.hidden && q.expr.trim());

export function momentOf(
  p: Panel,
  widthPx: number,
  title: string,
  fromMs: number,
  toMs: number,
  pace: { ms: number; use: 'none' | 'step' | 'window' } = { ms: 0, use: 'none' },
): Moment {
  const curve = p.type === 'timeseries' || p.type === 'heatmap' || p.type === 'timeline',
    // what is counted from single spans is too rough in narrow steps
    spans = p.queries.some((q) => q.traces),
    width =
      curve && !spans
        ? Math.max(WIDTH_STEP * 2, Math.floor(widthPx / WIDTH_STEP) * WIDTH_STEP)
        : ONE_VALUE_POINTS;
  // A step that is also the window of a rate must hold samples: four, as $__rate_interval does.
  const own = parseDuration(p.interval) ?? 0,
    paced = pace.use === 'none' ? 0 : pace.use === 'step' ? pace.ms : 4 * pace.ms,
    least = own >= 2 * pace.ms && own > 0 ? own : Math.max(own, paced);
  const rangeMs = toMs - fromMs,
    stepMs = Math.max(
      queryStep(rangeMs, width, Math.max(LEAST_STEP_MS, least)),
      p.points && Math.ceil(rangeMs / p.points / 1000) * 1000,
    );
  // Curves lie on multiples of their step, but every panel ends with the newest data, whatever the step.
  const grain = Math.min(stepMs, END_GRAIN_MS),
    end = Math.floor(toMs / grain) * grain,
    start = curve
      ? Math.floor(fromMs / stepMs) * stepMs
      : end - Math.max(1, Math.floor((toMs - fromMs) / stepMs)) * stepMs;
  return {
    fromMs: start,
    toMs: end,
    rangeMs,
    stepMs,
    scrapeMs: scrapeOf(p.interval, pace.ms),
    title,
  };
}

export function usePanelData(
  p: Panel,
  values: Values | null,
  widthPx: number,
  visible: boolean,
  title: string,
): { l: Loaded<PanelData>; again: () => void } {
  const [turn, setTurn] = useState(0),
    held = useRef<{ key: string; load: ((s: AbortSignal) => Promise<PanelData>) | null }>({
      key: '',
      load: null,
    });
  const { fromMs, toMs } = panelRange(p, range.value, /^(now|today)/.test(spec.value.from));
  // What nobody sees keeps its last question, so it asks nothing new.
  if (values && widthPx > 0 && (visible || !held.current.load)) {
    const m = momentOf(p, widthPx, title, fromMs, toMs),
      exprs = asAsked(p, values, m),
      texts = shownQueries(p).flatMap((q) => (languageOf(q) === 'promql' ? [q.expr] : [])),
      uses = texts.map((t) => paceUse(t, values)),
      use = uses.includes('window') ? 'window' : uses.includes('step') ? 'step' : 'none';
    const key = JSON.stringify([
      p.queries.map((q) => [requestOf(p, q), q.format, q.ref, q.hidden]),
      p.type === 'heatmap',
      p.unit,
      exprs,
      shownQueries(p).map(languageOf),
      shownQueries(p).map((q) => interpolate(q.legend, values, m, 'text')),
      m.fromMs,
      m.toMs,
      m.stepMs,
      param('tenant'),
      turn,
    ]);
    if (visible && key !== held.current.key)
      held.current = {
        key,
        load: exprs.length
          ? async (s) => {
              const tenant = param('tenant'),
                ms = use === 'none' ? 0 : await paceOf(exprs, m.toMs, tenant, s),
                at = ms ? momentOf(p, widthPx, title, fromMs, toMs, { ms, use }) : m,
                asked = ms ? asAsked(p, values, at) : exprs,
                formats = shownQueries(p).map((q) => interpolate(q.legend, values, at, 'text'));
              const data = await loadAll(p, asked, formats, at, s, turn);
              return { ...data, alarmQueries: alarmQueriesOf(p, values, at, data.units) };
            }
          : null,
      };
  }
  const l = useAsk(held.current.load, [held.current.key]).value;
  return { l, again: () => setTurn((n) => n + 1) };
}

const ONE_VALUE: Record<Language, typeof traceRows> = {
  promql: (q, _, atMs, s) => query(q, atMs, s),
  traceql: traceRows,
  logql: (q, _, atMs, s) => lineCounts(q, atMs, s),
};

interface Reply {
  series: RangeResult[];
  lines?: QueryResult['lines'];
  notes: string[];
}
type Vector = { metric: Labels; value?: [number, string]; values?: [number, string][] }[];
const REQUESTS: Record<
  ReturnType<typeof requestOf>,
  (q: Query, m: Moment, signal: AbortSignal) => Promise<Reply>
> = {
  async range(q, m, signal) {
    const { data, notes } = await throughEnd(RANGE_QUERY[languageOf(q)])(
      q.expr,
      m.fromMs,
      m.toMs,
      m.stepMs,
      signal,
    );
    return { series: data.result, notes };
  },
  async instant(q, m, signal) {
    const { data, notes } = await ONE_VALUE[languageOf(q)](q.expr, m.fromMs, m.toMs, signal),
      single = data.resultType === 'scalar' || data.resultType === 'string',
      vector = (single ? [{ metric: {}, value: data.result }] : data.result) as Vector;
    return {
      series: vector.map(({ metric, value, values }) => ({
        metric,
        values: value ? [value] : values,
      })),
      notes,
    };
  },
  async lines(q, m, signal) {
    const { rows, more, warnings } = await linesIn(
      { query: q.expr, range: m, limit: LINES_MAX },
      signal,
    );
    return {
      series: [],
      lines: rows.map(({ timeNs, text, stream, sent, read }) => ({
        timeNs,
        text,
        labels: { ...stream, ...sent, ...read },
      })),
      notes: more ? [...warnings, `Only the newest ${LINES_MAX} log lines are included`] : warnings,
    };
  },
};

async function loadAll(
  p: Panel,
  exprs: string[],
  formats: string[],
  m: Moment,
  signal: AbortSignal,
  turn: number,
): Promise<PanelData> {
  const tenant = param('tenant'),
    queries = shownQueries(p).map((q, i) => ({
      ...q,
      expr: exprs[i]!,
      legend: formats[i]!,
      ref: refOf(q, p.queries.indexOf(q)),
    })),
    languages = shownQueries(p).map(languageOf),
    units = exprs.map(
      (e, i) =>
        p.unit ||
        (languages[i] === 'traceql'
          ? unitOfTraceql(e)
          : languages[i] === 'logql'
            ? 'count'
            : unitFromQuery(e, unitOf)),
    ),
    unit = units.every((u) => u === units[0]) ? units[0]! : 'count';
  const settled = await Promise.allSettled(
    queries.map((q) => {
      const request = requestOf(p, q),
        key = [request, languageOf(q), tenant, turn, m.fromMs, m.toMs, m.stepMs, q.expr].join('|');
      return shared(key, (s) => REQUESTS[request](q, m, s), signal);
    }),
  );
  const faults = settled.flatMap((s) => (s.status === 'rejected' ? [s.reason as Error] : []));
  if (faults.length === settled.length) throw faults[0]!;
  const out = nothing(m),
    results: RangeResult[] = [];
  settled.forEach((s, i) => {
    // A failed query keeps its place, because the names of the other columns depend on it.
    const {
        series: list,
        lines,
        notes,
      }: Reply = s.status === 'fulfilled' ? s.value : { series: [], notes: [] },
      series = list
        .filter((r) => r.values?.length || !r.histograms?.length)
        .map((r) => ({ metric: r.metric, values: r.values ?? [] }));
    out.results.push({ query: queries[i]!, ref: queries[i]!.ref, unit: units[i]!, series, lines });
    if (p.type === 'heatmap')
      out.m.series.push(...toGrid(series, m.fromMs, m.toMs, m.stepMs).series);
    out.m.notes.push(...notes);
    results.push(...list);
  });
  out.m.notes = [...new Set(out.m.notes)];
  out.native = results.filter((r) => r.histograms?.length).length;
  if (p.type === 'heatmap' && out.native)
    out.heat = heatOfNative(results, out.m.timesMs, m.stepMs, (v) =>
      fmt(v, p.unit || unitOf(/[a-zA-Z_:][\w:]*(?=[{\[)])/.exec(exprs[0]!)?.[0] ?? '')),
    );
  return {
    ...out,
    exprs,
    unit,
    units,
    partial: faults.length
      ? `${faults.length} of ${settled.length} queries failed: ${faults[0]!.message}`
      : '',
  };
}
const nothing = (m: Moment): PanelData => ({
  m: toGrid([], m.fromMs, m.toMs, m.stepMs),
  results: [],
  exprs: [],
  unit: 'count',
  units: [],
  heat: null,
  native: 0,
  fromMs: m.fromMs,
  toMs: m.toMs,
  partial: '',
});
