// What is compared with the others on Traces: a part of the picture, errors, or any filter.
import type { Overview } from '../../api/traces.ts';
import { rowMs, type Brushed } from '../../draw/durations.tsx';
import { conditionsOf, traceqlOf, type Condition } from '../../lib/trace/chips.ts';
import { lengthMs, lengthText } from '../../lib/trace/lengths.ts';
import { parseDuration, type Range } from '../../lib/timespec.ts';
import { param, setParams } from '../../state/url.ts';

export type Counted = 'traces' | 'spans';
export interface Selection {
  /** TraceQL; '' when only the time chooses. */
  query: string;
  within: Range | null;
}
const SLOW_SHARE = 0.1;

export const durationKey = (of: Counted): string => (of === 'spans' ? 'duration' : 'traceDuration');
export const ERRORS = traceqlOf([{ key: 'status', op: '=', value: 'error' }]);

/** A box of the picture as conditions about how long something took. */
export function boundsOf(b: Brushed, of: Counted): Condition[] {
  const key = durationKey(of),
    out: Condition[] = [];
  if (b.shortestMs > 0) out.push({ key, op: '>=', value: lengthText(b.shortestMs) });
  if (b.longestMs < Infinity) out.push({ key, op: '<', value: lengthText(b.longestMs) });
  return out;
}

/** About the slowest tenth: from the row of the picture on with which it is reached. */
export function slowest(o: Overview, of: Counted): string {
  const rows = new Map<number, number>();
  for (const [, row, count] of o.cells) rows.set(row, (rows.get(row) ?? 0) + count);
  let sum = 0;
  for (const [row, count] of [...rows].sort((a, b) => b[0] - a[0])) {
    sum += count;
    if (sum >= o.count * SLOW_SHARE)
      return traceqlOf([
        { key: durationKey(of), op: '>=', value: lengthText(rowMs(row, o.rows_per_decade)) },
      ]);
  }
  return '';
}

/** Instead of the others of the same time those of an earlier one. */
export const EARLIER = [
  ['', 'the rest'],
  ['1h', '1 hour earlier'],
  ['1d', '1 day earlier'],
  ['7d', '1 week earlier'],
] as const;
export const against = (): number =>
  EARLIER.some(([v]) => v === param('against')) ? (parseDuration(param('against')) ?? 0) : 0;

/** What the address names; without a word of it errors if there are any, else the slowest. */
export function selectionOf(o: Overview | null, of: Counted): Selection | null {
  const query = param('set'),
    [fromMs, toMs] = param('in').split('..').map(Number),
    within = fromMs && toMs && fromMs < toMs ? { fromMs, toMs } : null;
  if (query || within || against()) return { query, within };
  if (!o?.count) return null;
  return { query: o.errors ? ERRORS : slowest(o, of), within: null };
}
export const select = (s: Selection): void =>
  setParams({
    set: s.query || undefined,
    in: s.within ? `${Math.round(s.within.fromMs)}..${Math.round(s.within.toMs)}` : undefined,
  });

/** Where it lies in the picture; null when the picture cannot show it. */
export function boxOf(s: Selection | null, of: Counted, all: Range): Brushed | null {
  if (!s) return null;
  const bounds = (conditionsOf(s.query) ?? []).filter((c) => c.key === durationKey(of));
  if (!bounds.length && !s.within) return null;
  const ms = (op: string): number | undefined =>
    bounds.filter((c) => c.op.startsWith(op)).map((c) => lengthMs(c.value))[0];
  return { ...(s.within ?? all), shortestMs: ms('>') ?? 0, longestMs: ms('<') ?? Infinity };
}
