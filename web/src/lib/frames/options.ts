// Reads the options of transformations, which use Grafana's format. Unsupported values throw. Pure.
import type { Calc } from '../dash/model.ts';
import { reduce } from '../dash/reduce.ts';
import { list, obj, str } from '../grafana/report.ts';
import type { Cell } from './frame.ts';

export function lookUp<T>(table: Readonly<Record<string, T>>, key: string, what: string): T {
  if (!Object.hasOwn(table, key))
    throw new Error(`the ${what} “${key.slice(0, 40)}” is not supported`);
  return table[key]!;
}

/** The first mode is the default. */
export const modeOf = <T extends string>(value: unknown, ...modes: T[]): T =>
  lookUp(Object.fromEntries(modes.map((m) => [m, m])), str(value) || modes[0]!, 'mode');
export const strings = (value: unknown): string[] => list(value).map(str);
export const entries = (value: unknown): Map<string, unknown> =>
  new Map(Object.entries(obj(value)));

/** `/…/flags` matches anywhere. A pattern without slashes must match the whole text. */
export function patternOf(text: string): RegExp {
  const slashed = /^\/(.*)\/([a-z]*)$/s.exec(text);
  return slashed ? new RegExp(slashed[1]!, slashed[2]) : new RegExp(`^${text}$`);
}

/** Grafana's reducer IDs, with the column title that each produces. */
export const REDUCERS: Readonly<Record<string, readonly [Calc, string]>> = {
  lastNotNull: ['last', 'Last *'],
  current: ['last', 'Last *'],
  last: ['lastRow', 'Last'],
  firstNotNull: ['first', 'First *'],
  first: ['firstRow', 'First'],
  mean: ['mean', 'Mean'],
  avg: ['mean', 'Mean'],
  median: ['median', 'Median'],
  min: ['min', 'Min'],
  logmin: ['minPositive', 'Min (above zero)'],
  max: ['max', 'Max'],
  sum: ['sum', 'Total'],
  total: ['sum', 'Total'],
  count: ['count', 'Count'],
  distinctCount: ['distinct', 'Distinct Count'],
  range: ['range', 'Range'],
  diff: ['delta', 'Difference'],
  delta: ['increase', 'Delta'],
  stdDev: ['deviation', 'StdDev'],
  p90: ['p90', '90th %'],
  p95: ['p95', '95th %'],
  p99: ['p99', '99th %'],
};

export interface Reducer {
  id: string;
  title: string;
  run: (values: readonly Cell[]) => Cell;
}
export function reducerOf(id: string): Reducer {
  const [calc, title] = lookUp(REDUCERS, id, 'calculation');
  return { id, title, run: (values) => reduce(values, calc) ?? (calc === 'sum' ? 0 : null) };
}
