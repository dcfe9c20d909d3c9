// What a panel shows: its queries with the variables written out, over the page's time, in steps that fit its width.
import { useRef, useState } from 'preact/hooks';
import { RANGE_QUERY } from '../../api/languages.ts';
import { query, type RangeResult } from '../../api/prom.ts';
import { lineCounts } from '../../api/logs.ts';
import { traceRows } from '../../api/traceql.ts';
import { heatOfNative, type Heat } from '../../lib/heat.ts';
import { keyOf, parseValue, toGrid, type Labels, type Matrix } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import { unitFromQuery } from '../../lib/query_unit.ts';
import { asksNumbers, unitOfTraceql } from '../../lib/traceql.ts';
import { fmt, type Unit } from '../../lib/units.ts';
import { interpolate, paceUse, scrapeOf, type Moment, type Values } from '../../lib/dash/vars.ts';
import { languageOf, type Language, type Panel } from '../../lib/dash/model.ts';
import { parseDuration } from '../../lib/timespec.ts';
import { metricsOf } from '../../lib/parse/promql.ts';
import { unitOf } from '../../state/catalog.ts';
import { ALARM_WINDOW_S, type ChartQuery } from '../../state/chart_actions.ts';
import { logqlIn } from '../../lib/environment.ts';
import { withBar } from '../../lib/trace/bar.ts';
import { environment } from '../../state/url.ts';
import { filtered } from '../../state/filter.ts';
import { useAsk, type Loaded } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { param } from '../../state/url.ts';
import { shared } from './ask.ts';
import { paceOf } from './pace.ts';

export interface TableData {
  columns: string[];
  values: string[];
  /** Letters of the queries behind `values`. */
  letters: readonly string[];
  rows: { labels: Labels; values: (number | null)[] }[];
}
export interface PanelData {
  m: Matrix;
  formats: string[];
  /** Of each series the letter of its query. */
  letters: string[];
  exprs: string[];
  alarmQueries?: ChartQuery[];
  unit: Unit;
  /** Of each query. */
  units: readonly Unit[];
  heat: Heat | null;
  native: number;
  table: TableData | null;
  fromMs: number;
  toMs: number;
  partial: string;
}
const LEAST_STEP_MS = 1000,
  ONE_VALUE_POINTS = 120,
  VALUE_GRAIN_MS = 5000,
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
/** The letters of the queries that are shown, as the editor and overrides have them. */
const lettersOf = (p: Panel): string[] =>
  p.queries.flatMap((q, i) => (q.hidden || !q.expr.trim() ? [] : [letterOf(i)]));
export const letterOf = (i: number): string => String.fromCharCode(65 + i);

export function momentOf(
  p: Panel,
  widthPx: number,
  title: string,
  fromMs: number,
  toMs: number,
  pace: { ms: number; use: 'none' | 'step' | 'window' } = { ms: 0, use: 'none' },
): Moment {
  const curve = p.type === 'timeseries' || p.type === 'heatmap',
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
  const stepMs = queryStep(toMs - fromMs, width, Math.max(LEAST_STEP_MS, least));
  // Curves lie on multiples of their step; a single value is as new as it can be, whatever the step.
  const grain = curve ? stepMs : Math.min(stepMs, VALUE_GRAIN_MS),
    end = Math.floor(toMs / grain) * grain,
    start = curve
      ? Math.floor(fromMs / stepMs) * stepMs
      : end - Math.max(1, Math.floor((toMs - fromMs) / stepMs)) * stepMs;
  return { fromMs: start, toMs: end, stepMs, scrapeMs: scrapeOf(p.interval, pace.ms), title };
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
  const { fromMs, toMs } = range.value;
  // What nobody sees keeps its last question, so it asks nothing new.
  if (values && widthPx > 0 && (visible || !held.current.load)) {
    const m = momentOf(p, widthPx, title, fromMs, toMs),
      exprs = asAsked(p, values, m),
      texts = shownQueries(p).flatMap((q) => (languageOf(q) === 'promql' ? [q.expr] : [])),
      uses = texts.map((t) => paceUse(t, values)),
      use = uses.includes('window') ? 'window' : uses.includes('step') ? 'step' : 'none';
    const key = JSON.stringify([
      p.type === 'table',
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

async function loadAll(
  p: Panel,
  exprs: string[],
  formats: string[],
  m: Moment,
  signal: AbortSignal,
  turn: number,
): Promise<PanelData> {
  const tenant = param('tenant'),
    letters = lettersOf(p),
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
  if (p.type === 'table') {
    const answers = await Promise.all(
      exprs.map((e, i) =>
        shared(
          `i|${languages[i]}|${tenant}|${turn}|${languages[i] === 'traceql' ? m.fromMs : ''}|${m.toMs}|${e}`,
          (s) => ONE_VALUE[languages[i]!](e, m.fromMs, m.toMs, s),
          signal,
        ),
      ),
    );
    return {
      ...nothing(m),
      exprs,
      unit,
      units,
      table: tableOf(
        answers.map((a) => a.data),
        formats.map(
          (f, i) => f || (languages[i] === 'traceql' && !asksNumbers(exprs[i]!) ? 'Duration' : ''),
        ),
        letters,
      ),
      m: { ...nothing(m).m, notes: [...new Set(answers.flatMap((a) => a.notes))] },
    };
  }
  const settled = await Promise.allSettled(
    exprs.map((e, i) =>
      shared(
        `r|${languages[i]}|${tenant}|${turn}|${m.fromMs}|${m.toMs}|${m.stepMs}|${e}`,
        (s) => RANGE_QUERY[languages[i]!](e, m.fromMs, m.toMs, m.stepMs, s),
        signal,
      ),
    ),
  );
  const faults = settled.flatMap((s) => (s.status === 'rejected' ? [s.reason as Error] : []));
  if (faults.length === settled.length) throw faults[0]!;
  const out = nothing(m),
    results: RangeResult[] = [];
  settled.forEach((s, i) => {
    if (s.status === 'rejected') return;
    const list = s.value.data.result,
      grid = toGrid(
        list
          .filter((r) => r.values?.length || !r.histograms?.length)
          .map((r) => ({ metric: r.metric, values: r.values ?? [] })),
        m.fromMs,
        m.toMs,
        m.stepMs,
      );
    out.m.series.push(...grid.series);
    // Sums of several queries have no labels to be told apart by: the metric names them.
    const metric = languages[i] !== 'promql' ? exprs[i] : metricsOf(exprs[i]!)[0],
      told = formats[i] || (exprs.length > 1 ? (metric ?? '') : '');
    out.formats.push(
      ...grid.series.map((x) => (Object.keys(x.labels).length ? formats[i]! : told)),
    );
    out.letters.push(...grid.series.map(() => letters[i]!));
    out.m.notes.push(...s.value.notes);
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
  formats: [],
  letters: [],
  exprs: [],
  unit: 'count',
  units: [],
  heat: null,
  native: 0,
  table: null,
  fromMs: m.fromMs,
  toMs: m.toMs,
  partial: '',
});

type Vector = { metric: Labels; value?: [number, string] }[];
/** Rows by labels; each query has its column of values, called as Grafana calls it where the query has no name. */
export function tableOf(
  answers: readonly { resultType: string; result: unknown }[],
  formats: readonly string[],
  letters: readonly string[],
): TableData {
  const rows = new Map<string, TableData['rows'][number]>(),
    names = new Set<string>(),
    many = answers.length > 1;
  const values = answers.map(
    (_, i) =>
      formats[i]?.replace(/\{\{.*?\}\}/g, '').trim() || (many ? `Value #${letters[i]}` : 'Value'),
  );
  answers.forEach((a, i) => {
    const vector: Vector =
      a.resultType === 'vector'
        ? (a.result as Vector)
        : a.resultType === 'scalar'
          ? [{ metric: {}, value: a.result as [number, string] }]
          : [];
    for (const s of vector) {
      const { __name__: name, ...rest } = s.metric,
        labels: Labels = many || name === undefined ? rest : s.metric,
        key = keyOf(labels);
      for (const n of Object.keys(labels)) names.add(n);
      if (!rows.has(key)) rows.set(key, { labels, values: values.map(() => null) });
      rows.get(key)!.values[i] = s.value ? parseValue(s.value[1]) : null;
    }
  });
  return {
    columns: [...names].sort(
      (a, b) => Number(b === '__name__') - Number(a === '__name__') || (a < b ? -1 : 1),
    ),
    values,
    letters,
    rows: [...rows.values()],
  };
}
