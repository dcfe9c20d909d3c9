// Converts query results to data frames. Pure.
import type { Panel, Query } from '../dash/model.ts';
import {
  fullName,
  keyOf,
  label,
  legendText,
  parseValue,
  placeholderNames,
  seriesNames,
  type Labels,
} from '../series.ts';
import { metricsOf } from '../parse/promql.ts';
import { asksNumbers } from '../traceql.ts';
import {
  column,
  compareCells,
  labelColumns,
  namer,
  rowsOf,
  selectRows,
  type Cell,
  type Field,
  type Frame,
} from './frame.ts';

export interface QueryResult {
  /** With its variables substituted. */
  query: Query;
  ref: string;
  series: { metric: Labels; values: [seconds: number, value: string][] }[];
  lines?: { timeNs: string; text: string; labels: Labels }[];
}

export const refOf = (query: Query, index: number): string =>
  query.ref || String.fromCharCode(65 + index);

/** The request that a query needs. Without a format, the panel type decides. */
export function requestOf(p: Panel, query: Query): 'instant' | 'range' | 'lines' {
  if (
    query.format &&
    query.logs &&
    query.expr.trimStart().startsWith('{') &&
    p.type !== 'timeseries'
  )
    return 'lines';
  return (query.format ? query.instant : p.type === 'table') ? 'instant' : 'range';
}

function seriesFrame(
  ref: string,
  { metric, values }: QueryResult['series'][number],
  legend: string,
): Frame {
  const samples = column(
    label(metric, '__name__') || 'Value',
    values.map(([, v]) => parseValue(v)),
  );
  return {
    ref,
    fields: [
      column(
        'Time',
        values.map(([s]) => Math.round(s * 1000)),
        'time',
      ),
      { ...samples, labels: metric, legend },
    ],
  };
}

/** Empty where the name depends on the panel's other series. */
function legendOf({ legend, expr }: Query, labels: Labels): string {
  const unlabeled = !Object.keys(labels).length;
  if (legend && legend !== '__auto')
    return legendText(legend, labels) || (unlabeled ? placeholderNames(legend) : '');
  if (unlabeled) return expr;
  if (!legend) return fullName(labels);
  const field: Field = { ...column('Value', []), labels },
    frame = { ref: '', fields: [field] };
  return label(labels, '__name__') && namer([frame])(field, frame);
}

/** One row per sample, oldest first. */
function tableFrame({ ref, series }: QueryResult, valueName: string): Frame {
  const rows = series.flatMap(({ metric, values }) =>
      values.map(([s, v]) => ({ metric, ms: Math.round(s * 1000), v })),
    ),
    fields = [
      column(
        'Time',
        rows.map((r) => r.ms),
        'time',
      ),
      ...labelColumns(rows.map((r) => r.metric)),
      column(
        valueName,
        rows.map((r) => parseValue(r.v)),
      ),
    ];
  return selectRows(
    { ref, fields },
    [...rows.keys()].sort((a, b) => rows[a]!.ms - rows[b]!.ms),
  );
}

const linesFrame = ({ ref, lines = [] }: QueryResult): Frame => ({
  ref,
  fields: [
    column(
      'labels',
      lines.map((l) => JSON.stringify(l.labels, Object.keys(l.labels).sort())),
      'string',
    ),
    column(
      'Time',
      lines.map((l) => Number(l.timeNs.slice(0, -6))),
      'time',
    ),
    column(
      'Line',
      lines.map((l) => l.text),
      'string',
    ),
    column(
      'tsNs',
      lines.map((l) => l.timeNs),
      'string',
    ),
    column(
      'id',
      lines.map((l, i) => `${l.timeNs}_${ref}${i}`),
      'string',
    ),
  ],
});

/** Series without a legend format are named by the labels that distinguish them. */
function automaticSeries(results: readonly QueryResult[]): Frame[] {
  const all = results.flatMap(({ query, ref, series }) => {
      // Sums from several queries have no labels, so their metrics name them.
      const metric =
        results.length < 2
          ? ''
          : query.logs || query.traces
            ? query.expr
            : (metricsOf(query.expr)[0] ?? '');
      return series.map((s) => ({
        ref,
        s,
        labels: s.metric,
        format: query.legend || (Object.keys(s.metric).length ? '' : metric),
      }));
    }),
    names = seriesNames(
      all,
      all.map((one) => one.format),
    );
  return all.map(({ ref, s }, i) => seriesFrame(ref, s, names[i]!));
}

/** One row per label set and one column per query, highest first. */
function automaticTable(results: readonly QueryResult[]): Frame[] {
  if (!results.length) return [];
  const several = results.length > 1,
    byLabels = new Map<string, { labels: Labels; cells: Cell[] }>();
  for (const [i, { series }] of results.entries())
    for (const { metric, values } of series) {
      const { __name__: _, ...rest } = metric,
        labels = several ? rest : metric,
        row = byLabels.get(keyOf(labels)) ?? { labels, cells: [] };
      row.cells[i] = values.length ? parseValue(values.at(-1)![1]) : null;
      byLabels.set(keyOf(labels), row);
    }
  const rows = [...byLabels.values()].sort((a, b) => compareCells(b.cells[0], a.cells[0])),
    labels = labelColumns(rows.map((r) => r.labels))
      .sort(
        (a, b) =>
          Number(b.name === '__name__') - Number(a.name === '__name__') ||
          (a.name < b.name ? -1 : 1),
      )
      .map((f) =>
        f.name === '__name__' ? { ...f, name: 'name', legend: 'name' } : { ...f, legend: f.name },
      ),
    values = results.map(({ query, ref }, i) => {
      const fallback =
          query.traces && !asksNumbers(query.expr)
            ? 'Duration'
            : several
              ? `Value #${ref}`
              : 'Value',
        name = query.legend.replace(/\{\{.*?\}\}|^__auto$/g, '').trim() || fallback;
      return {
        ...column(
          name,
          rows.map((r) => r.cells[i] ?? null),
        ),
        legend: name,
        ref,
      };
    });
  return [{ ref: '', fields: [...labels, ...values] }];
}

export function framesOf(p: Panel, results: readonly QueryResult[]): Frame[] {
  const having = (format: Query['format']): QueryResult[] =>
      results.filter((r) => !r.lines && r.query.format === format),
    tables = having('table');
  return [
    ...(p.type === 'table' ? automaticTable : automaticSeries)(having(undefined)),
    ...having('series').flatMap((r) =>
      r.series.map((s) => seriesFrame(r.ref, s, legendOf(r.query, s.metric))),
    ),
    ...tables.map((r) =>
      tableFrame(r, tables.length > 1 || r.query.logs ? `Value #${r.ref}` : 'Value'),
    ),
    ...results.filter((r) => r.lines).map(linesFrame),
  ];
}

export const hasRows = (frame: Frame): boolean => rowsOf(frame).length > 0;
