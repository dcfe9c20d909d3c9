// Turns a result table into the data of a time series, histogram or bar chart. Pure.
import type { Matrix } from '../series.ts';
import { unitStep } from '../ticks.ts';
import type { Range } from '../timespec.ts';
import { fixed, THIN, type Unit } from '../units.ts';
import { cellOf, columnIndex, measureOf, millisecondsOf, type Row, type Table } from './table.ts';
import { objectOf, objectsOf, textOf, type JsonObject } from './json.ts';

const GRID_POINTS_MAX = 2000,
  BINS_DEFAULT = 20,
  BINS_MAX = 200;

/** The index of a column that a widget names. Throws if the table lacks it. */
export function requiredColumn(t: Table, name: unknown): number {
  const index = columnIndex(t, textOf(name));
  if (index < 0) throw new Error(`The table ${t.name} has no column "${textOf(name)}".`);
  return index;
}
/** -1 if the widget names no column. */
export const optionalColumn = (t: Table, name: unknown): number =>
  textOf(name) ? requiredColumn(t, name) : -1;
export const labelAt = (t: Table, row: Row, column: number): string =>
  column < 0 ? '' : cellOf(t.columns[column]!, row[column], 0).text;

export interface ChartRange extends Range {
  /** The script's `step`, if it takes one. */
  stepMs?: number;
  /** When the data begins. */
  sinceMs?: number;
}

const commonDivisor = (a: number, b: number): number => (b ? commonDivisor(b, a % b) : a);

/** The times of a chart. A regular grid is completed, so that missing points are gaps. */
function timeAxis(
  present: readonly number[],
  range: ChartRange,
): { timesMs: number[]; stepMs: number } {
  const { stepMs: binMs = 0, sinceMs = 0 } = range;
  let times = [...new Set(present)].sort((a, b) => a - b);
  // An interval that the range or the data covers only in part would show as a drop in every rate.
  const complete = (step: number): number[] =>
      times.filter(
        (t, i) =>
          t >= range.fromMs &&
          t + step <= range.toMs &&
          !(i === 0 && t < sinceMs && sinceMs < t + step),
      ),
    binned = binMs > 0 && times.every((t) => t % binMs === 0);
  if (binned) times = complete(binMs);
  if (times.length < 2) return { timesMs: times, stepMs: 1000 };
  const stepMs = binned
      ? times.reduce(commonDivisor)
      : times.slice(1).reduce((min, t, i) => Math.min(min, t - times[i]!), Infinity),
    spanMs = times.at(-1)! - times[0]!;
  if (spanMs / stepMs > GRID_POINTS_MAX || times.some((t) => t % stepMs !== 0))
    return { timesMs: times, stepMs: spanMs / (times.length - 1) };
  const kept = binned ? times : complete(stepMs);
  if (kept.length && times.length > 2 && times.length - kept.length <= 2) times = kept;
  const length = (times.at(-1)! - times[0]!) / stepMs + 1;
  return { timesMs: Array.from({ length }, (_, i) => times[0]! + i * stepMs), stepMs };
}

export interface TimeSeries {
  matrix: Matrix;
  /** One for each series. Series that come from the values of a column are ordered by their total. */
  names: string[];
  /** Including those that were left out. */
  seriesCount: number;
  /** Values that are hidden by a later row with the same time and series. */
  hiddenCount: number;
  unit: Unit;
  stacked: boolean;
  draw: 'lines' | 'area' | 'points';
}

export function timeSeriesOf(
  t: Table,
  spec: JsonObject,
  range: ChartRange,
  seriesMax: number,
): TimeSeries {
  const time = requiredColumn(t, 'time_'),
    lines = objectsOf(spec['timeseries']),
    axis = timeAxis(
      t.rows.map((row) => millisecondsOf(row[time])),
      range,
    ),
    slots = new Map(axis.timesMs.map((ms, i) => [ms, i])),
    found = new Map<string, { total: number; points: Map<number, number> }>();
  let hiddenCount = 0;
  for (const line of lines) {
    const value = requiredColumn(t, line['value']),
      series = optionalColumn(t, line['series']),
      column = t.columns[value]!,
      { factor } = measureOf(column);
    for (const row of t.rows) {
      const slot = slots.get(millisecondsOf(row[time])),
        label = labelAt(t, row, series),
        name = label && lines.length > 1 ? `${label} ${column.name}` : label || column.name,
        y = Number(row[value] ?? NaN) * factor;
      if (slot === undefined || !Number.isFinite(y)) continue;
      const entry = found.get(name) ?? { total: 0, points: new Map() };
      found.set(name, entry);
      entry.total += Math.abs(y);
      if (entry.points.has(slot)) hiddenCount++;
      entry.points.set(slot, y);
    }
  }
  const all = [...found];
  if (lines.some((line) => line['series'])) all.sort((a, b) => b[1].total - a[1].total);
  const kept = all.slice(0, seriesMax),
    series = kept.map(([name, { points }]) => ({
      labels: { series: name },
      values: axis.timesMs.map((_, i) => points.get(i) ?? null),
    }));
  return {
    matrix: { ...axis, series, notes: [] },
    names: kept.map(([name]) => name),
    seriesCount: all.length,
    hiddenCount,
    unit: measureOf(t.columns[requiredColumn(t, lines[0]?.['value'])]!).unit,
    stacked: lines.some((line) => line['stackBySeries'] === true),
    draw: lines.every((line) => line['mode'] === 'MODE_POINT')
      ? 'points'
      : lines.some((line) => line['mode'] === 'MODE_AREA')
        ? 'area'
        : 'lines',
  };
}

export interface Histogram {
  /** The lower bound of the first bin. */
  from: number;
  width: number;
  counts: number[];
  unit: Unit;
}

export function histogramOf(t: Table, spec: JsonObject): Histogram {
  const options = objectOf(spec['histogram']),
    value = requiredColumn(t, options['value']),
    weight = optionalColumn(t, options['prebinCount']),
    { unit, factor } = measureOf(t.columns[value]!),
    samples = t.rows
      .map((row) => ({
        x: Number(row[value] ?? NaN) * factor,
        n: weight < 0 ? 1 : Number(row[weight]),
      }))
      .filter(({ x }) => Number.isFinite(x));
  if (!samples.length) return { from: 0, width: 1, counts: [], unit };
  const min = samples.reduce((m, s) => Math.min(m, s.x), Infinity),
    max = samples.reduce((m, s) => Math.max(m, s.x), -Infinity),
    bins = Math.min(BINS_MAX, Math.max(1, Number(options['maxbins']) || BINS_DEFAULT)),
    widthMin = (Number(options['minstep']) || 0) * factor,
    width = Math.max(widthMin, unitStep((max - min || Math.abs(max) || 1) / bins, unit)),
    first = Math.floor(min / width),
    counts = new Array<number>(Math.floor(max / width) - first + 1).fill(0);
  for (const { x, n } of samples) counts[Math.floor(x / width) - first]! += n;
  return { from: min === max ? min : first * width, width, counts, unit };
}

/** The bounds of the bins, with as many decimals as it takes to tell them apart. */
export function boundLabels({ from, width, counts, unit }: Histogram): string[] {
  const labelsWith = (decimals: number | null): string[] =>
    [0, ...counts].map((_, i) => {
      const shown = fixed(from + i * width, unit, decimals);
      return (shown.text + THIN + shown.unit).trim();
    });
  return (
    [null, 1, 2, 3, 4, 5, 6].map(labelsWith).find((all) => new Set(all).size === all.length) ??
    labelsWith(null)
  );
}

export interface Bars {
  /** `parts` has the value of each stack that is present. */
  bars: { label: string; total: number; parts: Map<string, number> }[];
  stacks: string[];
  unit: Unit;
}

export function barsOf(t: Table, spec: JsonObject): Bars {
  const options = objectOf(spec['bar']),
    value = requiredColumn(t, options['value']),
    labels = [optionalColumn(t, options['groupBy']), requiredColumn(t, options['label'])],
    stackBy = optionalColumn(t, options['stackBy']),
    { unit, factor } = measureOf(t.columns[value]!),
    bars = new Map<string, Bars['bars'][number]>(),
    stacks = new Set<string>();
  for (const row of t.rows) {
    const label = labels
        .filter((c) => c >= 0)
        .map((c) => labelAt(t, row, c))
        .join(' · '),
      stack = labelAt(t, row, stackBy),
      amount = Number(row[value]) * factor,
      bar = bars.get(label) ?? { label, total: 0, parts: new Map() };
    bars.set(label, bar);
    stacks.add(stack);
    bar.total += amount;
    bar.parts.set(stack, (bar.parts.get(stack) ?? 0) + amount);
  }
  return { bars: [...bars.values()], stacks: [...stacks], unit };
}
