// What a dashboard is: Belfry's own JSON, format 1. Reading is tolerant (a missing member has its default, an odd one is
// replaced, an unknown one is kept), writing leaves defaults out. Pure.
import { isUnit, type Unit } from '../units.ts';
import {
  DRAWS,
  CELLS,
  readThreshold,
  readLink,
  readOverride,
  readValueText,
  type Draw,
  type Link,
  type Override,
  type Threshold,
  type ValueText,
} from './looks.ts';
import { SORTS, VARIABLE_TYPES, type Variable } from './vars.ts';
import type { Report } from '../grafana/report.ts';

export const FORMAT = 1,
  COLUMNS = 24;
export const PANEL_TYPES = [
  'timeseries',
  'stat',
  'gauge',
  'bargauge',
  'table',
  'heatmap',
  'timeline',
  'logs',
  'pxl',
  'text',
  'row',
] as const;
export type PanelType = (typeof PANEL_TYPES)[number];
export const TYPE_WORDS: Record<PanelType, string> = {
  timeseries: 'Time series',
  stat: 'Stat',
  gauge: 'Gauge',
  bargauge: 'Bars',
  table: 'Table',
  heatmap: 'Heatmap',
  timeline: 'State timeline',
  logs: 'Logs',
  pxl: 'PxL',
  text: 'Text',
  row: 'Row',
};
export const CALCS = [
  'last',
  'mean',
  'max',
  'min',
  'sum',
  'first',
  'delta',
  'increase',
  'range',
  'count',
  'distinct',
  'median',
  'p90',
  'p95',
  'p99',
  'deviation',
  'minPositive',
  'firstRow',
  'lastRow',
] as const;
export type Calc = (typeof CALCS)[number];
export const TEXT_MODES = ['auto', 'value', 'name', 'value_and_name'] as const;
export const LEGENDS = ['list', 'table', 'none'] as const;

export interface Query {
  expr: string;
  legend: string;
  hidden: boolean;
  /** In TraceQL, not PromQL. */
  traces?: boolean;
  /** In LogQL, not PromQL. */
  logs?: boolean;
  /** Its name in transformations and overrides. The default is its letter. */
  ref?: string;
  /** One data frame per series, or one table of all samples. By default, the panel type decides. */
  format?: 'series' | 'table';
  /** With a format: evaluated only at the end of the time range. */
  instant?: boolean;
}
export type Language = 'promql' | 'traceql' | 'logql';
export const languageOf = (q: Query): Language =>
  q.logs ? 'logql' : q.traces ? 'traceql' : 'promql';
/** One widget of a stored PxL script. An empty `widget` is the first one. */
export interface PxlQuery {
  script: string;
  widget: string;
  args: Record<string, string>;
}
export type { Threshold };
export interface Panel {
  id: number;
  type: PanelType;
  title: string;
  description: string;
  x: number;
  y: number;
  w: number;
  h: number;
  queries: Query[];
  unit: Unit | '';
  decimals: number | null;
  min: number | null;
  max: number | null;
  thresholds: Threshold[];
  /** What is different about single series or columns. */
  overrides: Override[];
  /** Words in place of values. */
  texts: ValueText[];
  links: Link[];
  /** timeseries */
  draw: Draw;
  stack: boolean;
  /** Stacked as shares of their sum. */
  share: boolean;
  legend: (typeof LEGENDS)[number];
  /** stat, gauge, bargauge: which value of the time stands for all of it; and the curve behind a stat */
  calc: Calc;
  spark: boolean;
  /** text: the safe part of Markdown */
  text: string;
  /** pxl */
  pxl: PxlQuery;
  /** A panel or row for each value of this variable; across fills lines, down makes one below the other. */
  repeat: string;
  repeatDown: boolean;
  /** row */
  collapsed: boolean;
  /** Least step, for example `1m`; and how often the data come, for `$__rate_interval`. */
  interval: string;
  /** The maximum number of steps; 0 for automatic. */
  points: number;
  /** The panel's own time range and offset, such as `24h`. */
  timeFrom: string;
  timeShift: string;
  /** In Grafana's format. */
  transformations: Json[];
  /** Displayed in place of a missing value. */
  noValue: string;
  cellLinks: Link[];
  /** timeseries: the base of a logarithmic axis; 0 for a linear one. */
  log: number;
  axisLabel: string;
  /** Lines continue across gaps. */
  connect: boolean;
  legendCalcs: Calc[];
  /** stat, gauge, bargauge: a regular expression for the fields to show; empty for all numeric ones. */
  fields: string;
  /** Shows up to this many rows in place of the calculation. */
  rows: number;
  textMode: (typeof TEXT_MODES)[number];
  /** table */
  cell: (typeof CELLS)[number];
  sort: { column: string; descending: boolean } | null;
  /** The index of the data frame that is shown first. */
  frame: number;
}
export interface Dashboard {
  format: 1;
  title: string;
  description: string;
  folder: string;
  tags: string[];
  time: { from: string; to: string };
  refresh_s: number;
  variables: Variable[];
  links: Link[];
  panels: Panel[];
  imported?: Report;
}

type Json = Record<string, unknown>;
const isObject = (v: unknown): v is Json =>
  typeof v === 'object' && v !== null && !Array.isArray(v);
const text = (v: unknown, fallback = ''): string => (typeof v === 'string' ? v : fallback);
const number = (v: unknown): number | null =>
  typeof v === 'number' && Number.isFinite(v) ? v : null;
const whole = (v: unknown, low: number, high: number, fallback: number): number =>
  typeof v === 'number' && Number.isFinite(v)
    ? Math.min(high, Math.max(low, Math.round(v)))
    : fallback;
const oneOf = <T extends string>(list: readonly T[], v: unknown, fallback: T): T =>
  list.includes(v as T) ? (v as T) : fallback;
const objects = (v: unknown): Json[] => (Array.isArray(v) ? v.filter(isObject) : []);
export const ROWS_MOST = 100_000;

function readPxl(json: unknown): PxlQuery {
  const q = isObject(json) ? json : {},
    args = Object.entries(isObject(q['args']) ? q['args'] : {});
  return {
    script: text(q['script']) || 'http_data',
    widget: text(q['widget']),
    args: Object.fromEntries(args.map(([name, value]) => [name, String(value)])),
  };
}

/** A link that adds a PxL panel has its query as JSON. */
export function pxlInLink(json: string): PxlQuery {
  try {
    return readPxl(JSON.parse(json));
  } catch {
    return readPxl(null);
  }
}

export function readPanel(p: Json, id: number): Panel {
  const type = oneOf(PANEL_TYPES, p['type'], 'text'),
    w = whole(p['w'], 1, COLUMNS, 12);
  return {
    ...p,
    id,
    type,
    title: text(p['title']),
    description: text(p['description']),
    w,
    h: type === 'row' ? 1 : whole(p['h'], 1, ROWS_MOST, 8),
    x: whole(p['x'], 0, COLUMNS - w, 0),
    y: whole(p['y'], 0, ROWS_MOST, 0),
    queries: objects(p['queries']).map(({ format, ref, ...q }) => ({
      ...q,
      ...(format === 'series' || format === 'table' ? { format } : {}),
      ...(text(ref) ? { ref: text(ref) } : {}),
      expr: text(q['expr']),
      legend: text(q['legend']),
      hidden: q['hidden'] === true,
    })),
    unit: typeof p['unit'] === 'string' && isUnit(p['unit']) ? p['unit'] : '',
    decimals: p['decimals'] == null ? null : whole(p['decimals'], 0, 9, 2),
    min: number(p['min']),
    max: number(p['max']),
    thresholds: objects(p['thresholds']).map(readThreshold),
    overrides: objects(p['overrides']).map(readOverride),
    texts: objects(p['texts']).map(readValueText),
    links: objects(p['links']).map(readLink),
    draw: oneOf(DRAWS, p['draw'], 'lines'),
    stack: p['stack'] === true,
    share: p['share'] === true,
    legend: oneOf(LEGENDS, p['legend'], 'list'),
    calc: oneOf(CALCS, p['calc'], 'last'),
    spark: p['spark'] !== false,
    text: text(p['text']),
    repeat: text(p['repeat']),
    pxl: readPxl(p['pxl']),
    repeatDown: p['repeatDown'] === true,
    collapsed: p['collapsed'] === true,
    interval: text(p['interval']),
    points: whole(p['points'], 0, Infinity, 0),
    timeFrom: text(p['timeFrom']),
    timeShift: text(p['timeShift']),
    transformations: objects(p['transformations']),
    noValue: text(p['noValue']),
    cellLinks: objects(p['cellLinks']).map(readLink),
    log: p['log'] ? whole(p['log'], 2, 10, 10) : 0,
    axisLabel: text(p['axisLabel']),
    connect: p['connect'] === true,
    legendCalcs: Array.isArray(p['legendCalcs'])
      ? p['legendCalcs'].filter((c) => CALCS.includes(c))
      : ['last', 'max', 'mean'],
    fields: text(p['fields']),
    rows: whole(p['rows'], 0, Infinity, 0),
    textMode: oneOf(TEXT_MODES, p['textMode'], 'auto'),
    cell: oneOf(CELLS, p['cell'], 'colour'),
    sort: isObject(p['sort'])
      ? { column: text(p['sort']['column']), descending: p['sort']['descending'] === true }
      : null,
    frame: whole(p['frame'], 0, Infinity, 0),
  };
}
export const newPanel = (type: PanelType, id: number, p: Partial<Panel> = {}): Panel => ({
  ...readPanel(
    {
      type,
      w: type === 'row' ? 24 : 12,
      h: 8,
      ...(type === 'text' || type === 'row' || type === 'pxl'
        ? {}
        : { queries: [type === 'logs' ? { expr: '{}', logs: true } : { expr: '' }] }),
    },
    id,
  ),
  ...p,
});

export function readVariable(v: Json): Variable {
  return {
    ...v,
    name: text(v['name']),
    label: text(v['label']),
    type: oneOf(VARIABLE_TYPES, v['type'], 'custom'),
    query: text(v['query']),
    regex: text(v['regex']),
    sort: oneOf(SORTS, v['sort'], 'none'),
    multi: v['multi'] === true,
    all: v['all'] === true,
    allValue: text(v['allValue']),
    hidden: v['hidden'] === true,
    value: Array.isArray(v['value'])
      ? v['value'].filter((x): x is string => typeof x === 'string')
      : [],
    auto: whole(v['auto'], 0, 1000, 0),
    autoLeast: text(v['autoLeast']),
  };
}

/** A dashboard from JSON; an Error says why it is none. */
export function readDashboard(json: unknown): Dashboard | Error {
  if (!isObject(json)) return new Error('A dashboard must be a JSON object.');
  if (json['format'] !== FORMAT)
    return new Error(
      `"format" is not ${FORMAT}. This is not a Belfry dashboard, or it requires a newer version.`,
    );
  if (!Array.isArray(json['panels'])) return new Error('"panels" is missing.');
  const time = isObject(json['time']) ? json['time'] : {},
    used = new Set<number>();
  const ids = objects(json['panels']).map((p) => number(p['id']));
  let next = Math.max(0, ...ids.map((i) => i ?? 0)) + 1;
  const panels = objects(json['panels']).map((p, i) => {
    let id = ids[i] ?? 0;
    if (id < 1 || !Number.isInteger(id) || used.has(id)) id = next++;
    used.add(id);
    return readPanel(p, id);
  });
  const names = new Set<string>();
  const variables = objects(json['variables'])
    .map(readVariable)
    .filter((v) => /^\w+$/.test(v.name) && !names.has(v.name) && names.add(v.name));
  const refresh = number(json['refresh_s']);
  return {
    ...json,
    format: 1,
    title: text(json['title']) || 'Untitled',
    description: text(json['description']),
    folder: text(json['folder']),
    tags: Array.isArray(json['tags'])
      ? [...new Set(json['tags'].filter((t): t is string => typeof t === 'string' && t !== ''))]
      : [],
    time: { from: text(time['from'], 'now-1h'), to: text(time['to'], 'now') },
    refresh_s: refresh === null ? 10 : whole(refresh, 0, 86_400, 10),
    variables,
    links: objects(json['links']).map(readLink),
    panels,
  } as Dashboard;
}
export const newDashboard = (title: string, p: Partial<Dashboard> = {}): Dashboard => ({
  ...(readDashboard({ format: FORMAT, title, panels: [] }) as Dashboard),
  ...p,
});

/** The JSON that is kept: without members that have their default. */
export function writeDashboard(d: Dashboard): Json {
  const bare = (o: object, like: object, keep: readonly string[]): Json =>
    Object.fromEntries(
      Object.entries(o).filter(([k, v]) => keep.includes(k) || !same(v, (like as Json)[k])),
    );
  return {
    ...bare(d, newDashboard(''), ['format', 'title', 'time', 'panels']),
    variables: d.variables.map((v) => bare(v, readVariable({}), ['name', 'type'])),
    panels: d.panels.map((p) => ({
      ...bare(p, readPanel({ type: p.type }, 0), ['id', 'type', 'x', 'y', 'w', 'h']),
      ...(p.queries.length
        ? { queries: p.queries.map((q) => bare(q, { legend: '', hidden: false }, ['expr'])) }
        : {}),
    })),
  };
}
export const same = (a: unknown, b: unknown): boolean =>
  a === b || JSON.stringify(a) === JSON.stringify(b);
export const nextId = (d: Dashboard): number => Math.max(0, ...d.panels.map((p) => p.id)) + 1;
