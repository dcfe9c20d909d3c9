// One value for a whole time, the tone it has, and what is written for a series. Pure.
import type { Calc, Threshold } from './model.ts';
import type { Tone } from './looks.ts';
import { numeric, scalar, type Cell } from '../frames/frame.ts';

const sum = (v: number[]): number => v.reduce((a, b) => a + b, 0),
  min = (v: number[]): number => v.reduce((a, b) => Math.min(a, b)),
  max = (v: number[]): number => v.reduce((a, b) => Math.max(a, b)),
  mean = (v: number[]): number => sum(v) / v.length,
  percentile = (v: number[], share: number, round = Math.round): number =>
    v.sort((a, b) => a - b)[round((v.length - 1) * share)]!;
/** Each receives at least one number. */
const STATISTICS = {
  sum,
  min,
  max,
  mean,
  range: (v) => max(v) - min(v),
  delta: (v) => v.at(-1)! - v[0]!,
  // A decrease is a counter reset. As in Grafana, consecutive decreases are one reset.
  increase: (v) =>
    sum(v.slice(1).map((x, i) => (x >= v[i]! ? x - v[i]! : (v[i + 2] ?? x) < x ? 0 : x))),
  minPositive: (v) => (max(v) > 0 ? min(v.filter((x) => x > 0)) : null),
  deviation(v) {
    const centre = mean(v);
    return Math.sqrt(mean(v.map((x) => (x - centre) ** 2)));
  },
  median: (v) => (percentile(v, 0.5, Math.floor) + percentile(v, 0.5, Math.ceil)) / 2,
  p90: (v) => percentile(v, 0.9),
  p95: (v) => percentile(v, 0.95),
  p99: (v) => percentile(v, 0.99),
} satisfies Record<string, (values: number[]) => number | null>;

export function reduce(values: readonly Cell[], calc: Calc): number | string | null {
  const present = values.filter((v) => v != null && !Number.isNaN(v));
  switch (calc) {
    case 'first':
      return scalar(present[0]);
    case 'last':
      return scalar(present.at(-1));
    case 'firstRow':
      return scalar(values[0]);
    case 'lastRow':
      return scalar(values.at(-1));
    case 'count':
      return values.filter((v) => v !== null).length;
    case 'distinct':
      return new Set(present).size;
    default: {
      const numbers = present.map(numeric).filter((v) => v !== null);
      return numbers.length ? STATISTICS[calc](numbers) : null;
    }
  }
}
export const CALC_WORDS: Record<Calc, string> = {
  last: 'last',
  first: 'first',
  mean: 'mean',
  min: 'min',
  max: 'max',
  sum: 'sum',
  delta: 'change',
  increase: 'increase',
  range: 'range',
  count: 'count',
  distinct: 'distinct count',
  median: 'median',
  p90: 'p90',
  p95: 'p95',
  p99: 'p99',
  deviation: 'standard deviation',
  minPositive: 'min above zero',
  firstRow: 'first row',
  lastRow: 'last row',
};

/** The tone of the highest threshold at or below the value. */
export function toneOf(v: number | null, thresholds: readonly Threshold[]): Tone {
  if (v == null || Number.isNaN(v)) return 'none';
  let tone: Tone = 'none',
    at = -Infinity;
  for (const t of thresholds) {
    const low = t.value ?? -Infinity;
    if (v >= low && low >= at) {
      tone = t.tone;
      at = low;
    }
  }
  return tone;
}
const TONE_WORDS: Record<Tone, string> = {
  ok: 'OK',
  warn: 'warning',
  alarm: 'critical',
  info: 'info',
  none: '',
};
export const toneWord = (t: Tone): string => TONE_WORDS[t];
