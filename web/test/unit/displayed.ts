// The texts that a panel displays for given query results.
import {
  columnsOf,
  display,
  seriesOf,
  statsOf,
  tableOf,
  type Column,
} from '../../src/lib/dash/display.ts';
import {
  readDashboard,
  writeDashboard,
  type Dashboard,
  type Panel,
  type Query,
} from '../../src/lib/dash/model.ts';
import { reduce } from '../../src/lib/dash/reduce.ts';
import { distinct } from '../../src/lib/frames/frame.ts';
import {
  framesOf,
  hasRows,
  refOf,
  requestOf,
  type QueryResult,
} from '../../src/lib/frames/results.ts';
import { transform } from '../../src/lib/frames/transform.ts';

export type Source = (
  query: Query,
  request: ReturnType<typeof requestOf>,
) => Pick<QueryResult, 'series' | 'lines'>;

/** The first panel, after saving and loading the dashboard. */
export const stored = (dashboard: Dashboard): Panel =>
  (readDashboard(JSON.parse(JSON.stringify(writeDashboard(dashboard)))) as Dashboard).panels[0]!;

export function columnsFrom(p: Panel, source: Source): Column[] {
  const results = p.queries.flatMap((query, i) =>
      query.hidden ? [] : { query, ref: refOf(query, i), ...source(query, requestOf(p, query)) },
    ),
    frames = transform(framesOf(p, results), p.transformations);
  if (frames instanceof Error) throw frames;
  return columnsOf(p, frames);
}

/** A table's header and rows, or one row per stat or series that starts with its name. */
export function displayed(p: Panel, source: Source): string[][] {
  const all = columnsFrom(p, source),
    legend = p.type === 'timeseries' ? p.legendCalcs : [];
  if (p.type === 'timeseries' || p.type === 'timeline')
    return seriesOf(p, all).map((c) => [
      c.name,
      ...[...c.field.values, ...legend.map((calc) => reduce(c.field.values, calc))].map(
        (v) => display(v, c).text,
      ),
    ]);
  if (p.type !== 'table') return statsOf(p, all).map((s) => [s.name, s.text]);
  const frames = distinct(all.map((c) => c.frame)).filter(hasRows);
  if (!frames.length) return [];
  const { columns, rows } = tableOf(all, frames[p.frame] ?? frames[0]!, p.sort);
  return [
    columns.map((c) => c.name),
    ...rows.map((row) => columns.map((c) => display(c.field.values[row], c).text)),
  ];
}
