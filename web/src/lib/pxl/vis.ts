// The layout of a script, in Pixie's vis.json format: its variables and widgets. Reading is tolerant. Pure.
import { queryStep } from '../ticks.ts';
import type { ChartRange } from './charts.ts';
import type { Range } from '../timespec.ts';
import { isObject, objectOf, objectsOf, textOf, textsOf, type JsonObject } from './json.ts';
import type { Table } from './table.ts';
import type { ScriptSource as Source } from '../../api/types.ts';

export type { Source };

export type Arguments = Readonly<Record<string, string>>;
export interface Variable {
  name: string;
  type: string;
  description: string;
  /** Null if a value is required. */
  defaultValue: string | null;
  validValues: string[];
}
export interface Widget {
  name: string;
  /** The result table that it displays. */
  table: string;
  /** The last part of `@type`, such as `TimeseriesChart`. */
  kind: string;
  spec: JsonObject;
  /** In grid cells. */
  width: number;
  height: number;
}

const GRID_COLUMNS = 12,
  HEIGHT_MAX = 12,
  POINTS_PER_CHART = 60;
/** The time picker sets these variables. */
const TIME_VARIABLES = ['start_time', 'end_time', 'step'];

const cells = (v: unknown, max: number, fallback: number): number =>
  typeof v === 'number' && v >= 1 ? Math.min(max, Math.round(v)) : fallback;

/** Empty text means no layout. */
export function parseVis(text: string): JsonObject | null | Error {
  if (!text.trim()) return null;
  try {
    const vis: unknown = JSON.parse(text);
    return isObject(vis) ? vis : new Error('The layout must be a JSON object.');
  } catch (e) {
    return new Error(`The layout is not valid JSON: ${(e as Error).message}`);
  }
}

const allVariables = (vis: JsonObject | null): Variable[] =>
  objectsOf(vis?.['variables']).map((v) => ({
    name: textOf(v['name']),
    type: textOf(v['type']),
    description: textOf(v['description']),
    defaultValue: v['defaultValue'] == null ? null : String(v['defaultValue']),
    validValues: v['type'] === 'PX_BOOLEAN' ? ['true', 'false'] : textsOf(v['validValues']),
  }));
/** The variables that the user fills in. */
export const formVariables = (vis: JsonObject | null): Variable[] =>
  allVariables(vis).filter((v) => v.name && !TIME_VARIABLES.includes(v.name));
export const missingVariables = (vis: JsonObject | null, args: Arguments): Variable[] =>
  formVariables(vis).filter((v) => v.defaultValue === null && !Object.hasOwn(args, v.name));
export const hasVariable = (vis: JsonObject | null, name: string): boolean =>
  allVariables(vis).some((v) => v.name === name);

const tableOf = (w: JsonObject): string =>
  textOf(w['globalFuncOutputName']) || textOf(w['name']) || textOf(objectOf(w['func'])['name']);

/** In reading order. */
export function widgetsOf(vis: JsonObject | null): Widget[] {
  const at = (w: JsonObject, key: string): number => Number(objectOf(w['position'])[key]) || 0;
  return objectsOf(vis?.['widgets'])
    .sort((a, b) => at(a, 'y') - at(b, 'y') || at(a, 'x') - at(b, 'x'))
    .map((w) => {
      const spec = objectOf(w['displaySpec']);
      return {
        name: textOf(w['name']) || tableOf(w),
        table: tableOf(w),
        kind: textOf(spec['@type']).split('.').pop() || 'Table',
        spec,
        width: cells(at(w, 'w'), GRID_COLUMNS, GRID_COLUMNS),
        height: cells(at(w, 'h'), HEIGHT_MAX, 3),
      };
    });
}

/** The widgets of the layout, and then a table widget for each result that none of them displays. */
export function widgetsFor(vis: JsonObject | null, tables: readonly Table[]): Widget[] {
  const declared = widgetsOf(vis),
    rest = tables.filter((t) => !declared.some((w) => w.table === t.name)),
    height = declared.length + rest.length === 1 ? 6 : 3;
  return [
    ...declared,
    ...rest.map(({ name }) => ({
      name,
      table: name,
      kind: 'Table',
      spec: {},
      width: GRID_COLUMNS,
      height,
    })),
  ];
}

/** A layout that runs only the function behind one widget. */
export function onlyWidget(vis: JsonObject | null, widget: Widget): JsonObject {
  return {
    ...vis,
    globalFuncs: objectsOf(vis?.['globalFuncs']).filter((f) => f['outputName'] === widget.table),
    widgets: objectsOf(vis?.['widgets']).filter((w) => tableOf(w) === widget.table),
  };
}

const absoluteTime = (ms: number): string =>
  new Date(ms).toISOString().replace('T', ' ').replace('Z', ' +0000');

/**
 * The time variables for a range, and the range that the script then covers. A script without `end_time` reads up to now.
 * It gets a relative `start_time`, because Pixie's scripts pass that to `px.parse_duration`.
 */
export function timeArguments(
  vis: JsonObject | null,
  range: Range,
  live: boolean,
  nowMs: number,
): { args: Arguments; range: ChartRange } {
  const absolute = !live && hasVariable(vis, 'end_time'),
    lengthMs = (live || absolute ? range.toMs : nowMs) - range.fromMs,
    stepMs = queryStep(lengthMs, POINTS_PER_CHART),
    bins = hasVariable(vis, 'step') && { stepMs },
    step = `${stepMs / 1000}s`;
  if (absolute)
    return {
      args: { start_time: absoluteTime(range.fromMs), end_time: absoluteTime(range.toMs), step },
      range: { ...range, ...bins },
    };
  return {
    args: { start_time: `-${Math.max(1, Math.round(lengthMs / 1000))}s`, end_time: '-0s', step },
    range: { fromMs: nowMs - lengthMs, toMs: nowMs, ...bins },
  };
}

/** A script that may export data or attach probes. Opening a link or a refresh must not run it. */
export const hasSideEffects = (script: string): boolean => /\b(export|pxtrace)\b/.test(script);
