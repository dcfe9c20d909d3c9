// A schedule's lag and state, and the conversion of a Live script to one that reads a window. Pure.
import type { Schedule, ScheduleSettings } from '../api/schedules.ts';
import { hash32 } from '../lib/color.ts';
import { requiredColumn } from '../lib/pxl/charts.ts';
import { objectOf, objectsOf, textOf, type JsonObject } from '../lib/pxl/json.ts';
import { measureOf, type Measure, type Table } from '../lib/pxl/table.ts';
import { hasSideEffects, type Arguments, type Source, type Widget } from '../lib/pxl/vis.ts';
import type { ChartQuery } from '../state/chart_actions.ts';

export const NEW_SCHEDULE: ScheduleSettings = {
  name: '',
  script: '',
  enabled: true,
  interval_ms: 60_000,
  delay_ms: 5000,
  destination: '',
  alarm: false,
};

/** The name of the built-in alarm. */
export const ROWS_ALARM = 'Scheduled script found rows';
export const OUTCOMES = {
  ok: ['ok', 'OK'],
  incomplete: ['undet', 'Incomplete'],
  retrying: ['alarm', 'Retrying'],
  skipped: ['alarm', 'Skipped'],
} as const;

export function stateOf(s: Schedule) {
  const last = s.status.runs[0];
  if (!s.enabled) return ['pending', 'Paused'] as const;
  return last ? OUTCOMES[last.outcome] : (['undet', 'Not run yet'] as const);
}

/** When the next window runs. */
export const dueMs = (s: Schedule): number => s.status.next_window_ms + s.interval_ms + s.delay_ms;
/** As in `belfry_schedule_lag_seconds`. */
export const lagMs = (s: Schedule, nowMs: number): number =>
  s.enabled ? Math.max(0, nowMs - dueMs(s)) : 0;

/** The server withholds a script that may contain credentials. Saving such a schedule would overwrite it. */
export const isRestricted = (s: ScheduleSettings): boolean => s.script === '<restricted>';

/** Likely mistakes that the server accepts. */
export function advice({ script, alarm }: ScheduleSettings): string[] {
  const code = script.replace(/^\s*#.*/gm, '');
  if (!code.trim()) return [];
  return [
    !/\bplugin\.start_time\b/.test(code) &&
      'The script does not use px.plugin.start_time, so runs may skip rows or read them twice.',
    !alarm &&
      !/\bexport\b/.test(code) &&
      'The script exports nothing and raises no alarm, so only its row count is kept.',
    alarm && !/\bdisplay\b/.test(code) && 'The alarm cannot fire without px.display.',
  ].filter((text) => text !== false);
}

const WINDOW = new Map([
  ['start_time', 'px.plugin.start_time'],
  ['end_time', 'px.plugin.end_time'],
]);

const stringLiteral = (text: string): string =>
  `'${text.replace(/[\\']/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}'`;

/** The server converts a layout's arguments by the annotation of their parameter, so this does the same. */
function literal(value: string, annotation: string | undefined): string {
  if (annotation === 'bool') return /^true$/i.test(value) ? 'True' : 'False';
  const isNumber =
    (annotation === 'int' || annotation === 'float') && /^-?\d+(\.\d+)?$/.test(value);
  return isNumber ? value : stringLiteral(value);
}

function annotationsOf(script: string, name: string): Map<string, string> {
  const parameters = [...script.matchAll(/^def (\w+)\(([^)]*)\)/gm)].find(
    (m) => m[1] === name,
  )?.[2];
  return new Map(
    [...(parameters ?? '').matchAll(/(\w+)\s*:\s*([\w.]+)/g)].map((m) => [m[1]!, m[2]!]),
  );
}

/** The expression behind each table of a layout, for the window of a schedule. */
function tableCalls({ script, vis }: Source, args: Arguments): [table: string, call: string][] {
  const defaults = new Map(
    objectsOf(vis?.['variables']).map((v) => [textOf(v['name']), String(v['defaultValue'] ?? '')]),
  );
  const call = (entry: JsonObject): [string, string][] => {
    const func = objectOf(entry['func']),
      name = textOf(func['name']),
      annotations = annotationsOf(script, name);
    if (!name) return [];
    const list = objectsOf(func['args']).map((arg) => {
      const parameter = textOf(arg['name']),
        variable = textOf(arg['variable']),
        value = Object.hasOwn(args, variable)
          ? args[variable]!
          : (defaults.get(variable) ?? String(arg['value'] ?? ''));
      return `${parameter}=${WINDOW.get(variable) ?? literal(value, annotations.get(parameter))}`;
    });
    const table = textOf(entry['outputName']) || textOf(entry['name']) || name;
    return [[table, `${name}(${list.join(', ')})`]];
  };
  return [...objectsOf(vis?.['globalFuncs']), ...objectsOf(vis?.['widgets'])].flatMap(call);
}

function withStatements(script: string, statements: readonly string[]): string {
  // The window's bounds are not strings, and the compiler checks annotations.
  const untyped = script.replace(/^def \w+\([^)]*\)/gm, (head) =>
    head.replace(/\b(start_time|end_time)\s*:\s*str\b/g, '$1'),
  );
  return `${untyped.trimEnd()}\n\n\n${statements.join('\n')}\n`;
}

/** A schedule has no layout, so each function that the layout calls becomes a `px.display` call for the window. */
export function scheduledScript(source: Source, args: Arguments): string {
  const displays = tableCalls(source, args).map(
    ([table, call]) => `px.display(${call}, ${stringLiteral(table)})`,
  );
  return displays.length ? withStatements(source.script, displays) : source.script;
}

/** For each line of a time series widget: a metric, and the script that exports it. Equal charts get the same metric. */
export function exportedQueries(
  source: Source,
  args: Arguments,
  widget: Widget,
  table: Table,
): ChartQuery[] {
  const step = `${NEW_SCHEDULE.interval_ms / 1000}s`,
    call = new Map(tableCalls(source, { ...args, step })).get(widget.table);
  if (!call || hasSideEffects(source.script)) return [];
  return objectsOf(widget.spec['timeseries']).map((line) => {
    const column = table.columns[requiredColumn(table, line['value'])]!,
      series = textOf(line['series']),
      measure = measureOf(column),
      // Notifications cannot format nanoseconds.
      { unit, factor }: Measure =
        measure.unit === 'nanoseconds' ? { unit: 'seconds', factor: 1e-9 } : measure,
      id = hash32([source.script, call, column.name, series].join('\n')).toString(36),
      query = `live_${widget.name}_${column.name}_${id}`.toLowerCase().replace(/[^a-z0-9]+/g, '_'),
      attributes =
        series && `, attributes={${stringLiteral(series)}: chart[${stringLiteral(series)}]}`,
      exportScript = withStatements(source.script, [
        `chart = ${call}`,
        `chart.exported_value = chart[${stringLiteral(column.name)}] * ${factor.toExponential()}`,
        "chart.exported_by = 'belfry-live'",
        "px.export(chart, px.otel.Data(resource={'service.name': chart.exported_by}, data=[",
        `    px.otel.metric.Gauge(name='${query}', value=chart.exported_value${attributes})]))`,
      ]);
    return { query, unit, exportScript };
  });
}
