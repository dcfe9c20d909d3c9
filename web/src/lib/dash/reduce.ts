// One value for a whole time, the tone it has, and what is written for a series. Pure.
import type { Calc, Threshold } from './model.ts';
import type { Tone } from './looks.ts';

export function reduce(values: readonly (number | null)[], calc: Calc): number | null {
  let first: number | null = null,
    last: number | null = null,
    min = Infinity,
    max = -Infinity,
    sum = 0,
    n = 0;
  for (const v of values)
    if (v != null && !Number.isNaN(v)) {
      first ??= v;
      last = v;
      min = Math.min(min, v);
      max = Math.max(max, v);
      sum += v;
      n++;
    }
  if (!n) return null;
  switch (calc) {
    case 'first':
      return first;
    case 'mean':
      return sum / n;
    case 'min':
      return min;
    case 'max':
      return max;
    case 'sum':
      return sum;
    case 'delta':
      return last! - first!;
    default:
      return last;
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
