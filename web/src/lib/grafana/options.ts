// Converts the options that are specific to a panel type, the query options and the transformations. Pure.
import { TEXT_MODES, type Calc, type Panel } from '../dash/model.ts';
import { timeBefore } from '../dash/resolve.ts';
import { namesIn } from '../dash/vars.ts';
import { escapeRegex } from '../parse/promql.ts';
import { distinct } from '../frames/frame.ts';
import { REDUCERS, strings } from '../frames/options.ts';
import { compile } from '../frames/transform.ts';
import { parseDuration } from '../timespec.ts';
import { choice, dismiss } from './audit.ts';
import { anchored } from './fields.ts';
import { num, obj, objects, str, type Json, type Notes } from './report.ts';

const ALL_ROWS_DEFAULT = 25;

const calcsOf = (ids: readonly string[], n: Notes): Calc[] =>
  ids.flatMap((id) => {
    if (Object.hasOwn(REDUCERS, id)) return REDUCERS[id]![0];
    n.change(`the calculation “${id.slice(0, 40)}” is not supported`);
    return [];
  });

export function chartOptions(p: Json, custom: Json, made: Panel, n: Notes): void {
  const { bars, lines, points, fill, stack, percentage } = p,
    stacking = choice(obj(custom['stacking']), 'mode', ['none', 'normal', 'percent'], n),
    { showLegend, displayMode, calcs } = obj(obj(p['options'])['legend']),
    old = obj(p['legend']),
    oldCalcs = ['min', 'max', 'avg', 'current', 'total'].filter((id) => old[id] === true);
  if (p['type'] === 'graph')
    made.draw =
      bars === true
        ? 'bars'
        : points === true && lines === false
          ? 'points'
          : num(fill) === 0
            ? 'lines'
            : 'area';
  made.stack = stacking !== 'none' || stack === true;
  made.share = stacking === 'percent' || (stack === true && percentage === true);
  made.connect =
    choice(p, 'nullPointMode', ['null', 'connected'], n) === 'connected' ||
    custom['spanNulls'] === true;
  if (num(custom['spanNulls'])) n.change('short gaps are not connected');
  made.legendCalcs = calcsOf(old['values'] === true ? oldCalcs : strings(calcs), n);
  const table =
    old['alignAsTable'] === true || displayMode === 'table' || made.legendCalcs.length > 0;
  made.legend =
    old['show'] === false || showLegend === false || displayMode === 'hidden'
      ? 'none'
      : table
        ? 'table'
        : 'list';
  if (!made.transformations.length && made.queries.some((q) => q.format === 'table' && !q.hidden)) {
    n.change('queries in table format are drawn as time series');
    for (const q of made.queries) q.format &&= 'series';
  }
}

export function statOptions(p: Json, made: Panel, n: Notes): void {
  const options = obj(p['options']),
    { calcs, fields, values, limit } = obj(options['reduceOptions']),
    legacy = p['type'] === 'singlestat',
    calc = strings(calcs)[0] ?? (str(p['valueName']) || (legacy ? 'mean' : 'lastNotNull')),
    tableColumn = str(p['tableColumn']);
  if (strings(calcs).length > 1) n.change('only the first calculation is shown');
  made.calc = calc === 'name' ? 'last' : (calcsOf([calc], n)[0] ?? 'last');
  made.textMode = calc === 'name' ? 'name' : choice(options, 'textMode', TEXT_MODES, n);
  made.spark = legacy ? obj(p['sparkline'])['show'] === true : options['graphMode'] !== 'none';
  made.rows = values === true ? Math.max(1, Math.round(num(limit) ?? ALL_ROWS_DEFAULT)) : 0;
  made.fields = str(fields) && anchored(str(fields));
  if (tableColumn && made.queries.some((q) => q.format === 'table')) {
    made.fields = anchored(escapeRegex(tableColumn));
    if (!tableColumn.startsWith('Value')) made.calc = 'last';
  }
  dismiss(choice(p, 'nullPointMode', ['null', 'connected'], n));
  // A word after a number without a unit is its unit.
  const suffix = str(p['postfix']).trim();
  if (suffix && suffix.length <= 24 && ['plain', 'count'].includes(made.unit))
    made.unit = `suffix:${suffix}`;
  for (const text of [str(p['prefix']).trim(), made.unit === `suffix:${suffix}` ? '' : suffix])
    if (text) n.change(`the prefix or suffix “${text.slice(0, 40)}” was skipped`);
}

/** The `transform` of tables before Grafana 7. */
const TABLE_TRANSFORMS: Record<string, string> = {
  '': '',
  table: 'merge',
  timeseries_to_rows: 'seriesToRows',
  timeseries_to_columns: 'joinByField',
  timeseries_aggregations: 'reduce',
};
export function tableOptions(p: Json, made: Panel, n: Notes): void {
  const options = obj(p['options']),
    [sort] = objects(options['sortBy']),
    id = TABLE_TRANSFORMS[choice(p, 'transform', Object.keys(TABLE_TRANSFORMS), n)];
  if (sort) made.sort = { column: str(sort['displayName']), descending: sort['desc'] === true };
  made.frame = Math.max(0, Math.round(num(options['frameIndex']) ?? 0));
  if (id === 'reduce') {
    const reducers = objects(p['columns'])
      .map((c) => str(c['value']))
      .filter((calc) => calcsOf([calc], n).length);
    made.transformations.push({ id, options: { reducers } });
  } else if (id) made.transformations.push({ id });
  if (made.queries.some((q) => q.traces)) n.change('the columns of trace results differ');
}

export function transformationsOf(p: Json, n: Notes): Json[] {
  return objects(p['transformations']).filter((t) => {
    try {
      compile(t);
      if (t['disabled'] !== true) return true;
    } catch (error) {
      n.change(
        `transformation not converted: ${str(t['id']).slice(0, 40)} (${(error as Error).message})`,
      );
    }
    dismiss(t);
    return false;
  });
}

export function queryOptions(p: Json, made: Panel, n: Notes): void {
  const checked = (text: string, valid: boolean, what: string): string => {
    if (!text || valid || namesIn(text).length) return text;
    n.change(`the ${what} “${text.slice(0, 40)}” is not supported`);
    return '';
  };
  const stepOf = (from: Json): string =>
      str(from['interval']).replace(/^>|^\$__(rate_)?interval$/, ''),
    fallback = stepOf(p),
    steps = distinct(
      objects(p['targets']).flatMap((t) => {
        const step = stepOf(t) || fallback;
        // The step of an instant query matters only through $__interval and $__rate_interval.
        return t['hide'] === true ||
          (t['instant'] === true && !/__(rate_)?interval/.test(str(t['expr'])))
          ? []
          : step;
      }),
    ).sort((a, b) => (parseDuration(b) ?? 0) - (parseDuration(a) ?? 0)),
    step = steps.find(Boolean) ?? '';
  made.interval = checked(step, parseDuration(step) !== null, 'minimum step');
  if (steps.length > 1) n.change(`all queries use the minimum step ${step.slice(0, 40)}`);
  made.points = Math.max(0, Math.round(num(p['maxDataPoints']) ?? 0));
  for (const key of ['timeFrom', 'timeShift'] as const) {
    const text = str(p[key]),
      rounded = key === 'timeShift' && text.includes('/');
    made[key] = checked(
      text,
      !rounded && timeBefore(text, Date.UTC(2020, 0)) !== null,
      'panel time override',
    );
  }
}
