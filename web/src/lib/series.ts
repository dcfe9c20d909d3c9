// Series in the browser: names, summaries, stacking. Pure.
import { aliasesOf } from './entity.ts';

export type Labels = Readonly<Record<string, string>>;
/** The value of a label, '' when it has none. Labels may be called `__proto__` or `toString`: only own names count. */
export const label = (l: Labels, name: string): string => (Object.hasOwn(l, name) ? l[name]! : '');

export interface Series {
  labels: Labels;
  values: (number | null)[];
} // one value for each time of its Matrix
export interface Matrix {
  timesMs: number[];
  stepMs: number;
  series: Series[];
  notes: string[];
}

export interface Summary {
  last: number | null;
  max: number | null;
  min: number | null;
  mean: number | null;
  count: number;
}
export function summarize(values: readonly (number | null)[]): Summary {
  let last: number | null = null,
    max = -Infinity,
    min = Infinity,
    sum = 0,
    count = 0;
  for (const v of values)
    if (v != null && !Number.isNaN(v)) {
      last = v;
      if (v > max) max = v;
      if (v < min) min = v;
      sum += v;
      count++;
    }
  return count
    ? { last, max, min, mean: sum / count, count }
    : { last: null, max: null, min: null, mean: null, count: 0 };
}

export const keyOf = (l: Labels): string =>
  Object.keys(l)
    .sort()
    .map((k) => `${k}\u0001${label(l, k)}`)
    .join('\u0002');
export function fullName(l: Labels): string {
  const { __name__: name = '', ...rest } = l;
  const inside = Object.keys(rest)
    .sort()
    .map((k) => `${k}="${label(rest, k)}"`)
    .join(', ');
  return inside ? `${name}{${inside}}` : name || '{}';
}

// What people call things by, where several labels would do.
const familiarLabels = (): string[] => [
  'instance',
  ...(['host', 'pod', 'container', 'service'] as const).flatMap(aliasesOf),
  ...'name mountpoint device interface job mode state route path'.split(' '),
];
const ALONE_MOST = 3;
/**
 * The fewest labels that tell the series apart, the metric's name first and then the label with the most values; and what all
 * of them share, which is said once in the title.
 */
export function tellingLabels(all: readonly Labels[]): { differ: string[]; same: Labels } {
  const names = [...new Set(all.flatMap((l) => Object.keys(l)))].sort();
  const same = Object.create(null) as Record<string, string>,
    left: string[] = [];
  for (const n of names)
    if (all.length > 1 && all.every((l) => label(l, n) === label(all[0]!, n)))
      same[n] = label(all[0]!, n);
    else left.push(n);
  const ranked = familiarLabels();
  const familiar = (n: string): number =>
    n === '__name__' ? -1 : ranked.includes(n) ? ranked.indexOf(n) : ranked.length;
  if (all.length < 2) {
    // Alone there is nothing to tell apart: the best known of its labels.
    left.sort((a, b) => familiar(a) - familiar(b));
    return { differ: left.slice(0, ALONE_MOST), same: {} };
  }
  const wanted = new Set(all.map(keyOf)).size,
    differ: string[] = [];
  // Each step takes the label that divides what is still alike into the most parts.
  let groups = all.map(() => 0),
    parts = 1;
  while (parts < wanted && left.length) {
    let best: { n: string; groups: number[]; parts: number; rank: number } | null = null;
    for (const n of left) {
      const ids = new Map<string, number>(),
        next = all.map((l, i) => {
          const k = `${groups[i]}\u0001${label(l, n)}`;
          if (!ids.has(k)) ids.set(k, ids.size);
          return ids.get(k)!;
        }),
        rank = familiar(n) + (all.some((l) => !label(l, n)) ? 2 * ranked.length : 0);
      if (!best || ids.size > best.parts || (ids.size === best.parts && rank < best.rank))
        best = { n, groups: next, parts: ids.size, rank };
    }
    if (!best || best.parts === parts) break;
    groups = best.groups;
    parts = best.parts;
    differ.push(best.n);
    left.splice(left.indexOf(best.n), 1);
  }
  differ.sort((a, b) => Number(b === '__name__') - Number(a === '__name__'));
  return { differ, same: { ...same } };
}
/** A number or a yes says nothing without its label's name. */
const bare = (v: string): boolean => /^([-+.\d]*|true|false|yes|no)$/i.test(v);
export function shortName(l: Labels, differ: readonly string[]): string {
  const parts = differ.filter((n) => label(l, n) !== '');
  if (!parts.length) return differ.length ? `no ${differ[0]}` : label(l, '__name__') || fullName(l);
  if (differ.length === 1) return label(l, parts[0]!);
  return parts
    .map((n) => (n !== '__name__' && bare(label(l, n)) ? `${n}=${label(l, n)}` : label(l, n)))
    .join(' ');
}

/** `{{instance}} of {{ job }}` written out; labels that are missing are empty. */
export const legendText = (format: string, labels: Labels): string =>
  format.replace(/\{\{(.+?)\}\}/g, (_, n: string) => label(labels, n.trim()));
/** `{{ input }}` as `input`: the name of a series that has none of its legend's labels. */
export const placeholderNames = (format: string): string =>
  format.replace(/\{\{\s*|\s*\}\}/g, '').trim();
/**
 * What the series of a chart are called: by their query's format where it has one, else by the labels that tell them apart.
 * Where a format gives several series one name, the labels that tell those apart are added.
 */
export function seriesNames(
  series: readonly { labels: Labels }[],
  formats: readonly string[] = [],
): string[] {
  const formatOf = (i: number): string => (formats[i] === '__auto' ? '' : (formats[i] ?? '')),
    { differ } = tellingLabels(series.filter((_, i) => !formatOf(i)).map((s) => s.labels));
  const names = series.map((s, i) =>
    formatOf(i)
      ? legendText(formatOf(i), s.labels).trim()
      : Object.keys(s.labels).length
        ? shortName(s.labels, differ)
        : 'value',
  );
  const alike = new Map<string, number[]>();
  names.forEach((n, i) => alike.set(n, [...(alike.get(n) ?? []), i]));
  for (const [name, at] of alike) {
    const mine = at.length > 1 ? tellingLabels(at.map((i) => series[i]!.labels)).differ : [];
    for (const i of at)
      if (mine.length)
        names[i] = [name, shortName(series[i]!.labels, mine)].filter(Boolean).join(' ');
      else if (!name)
        names[i] =
          label(series[i]!.labels, '__name__') || placeholderNames(formatOf(i)) || '(empty)';
  }
  return names;
}

export interface Grid {
  fromMs: number;
  toMs: number;
  stepMs: number;
}
const END_AGE_MS_MAX = 60_000;
/** Points lie on multiples of the step, which the server caches. If a step exceeds a minute, a last point follows them. */
export function alignedGrid(r: { fromMs: number; toMs: number }, stepMs: number): Grid {
  const floor = (ms: number, unitMs: number): number => Math.floor(ms / unitMs) * unitMs;
  return {
    fromMs: floor(r.fromMs, stepMs),
    toMs: Math.max(floor(r.toMs, stepMs), floor(r.toMs, END_AGE_MS_MAX)),
    stepMs,
  };
}
/** The window of a rate that leaves no gaps between steps. */
export const rateWindow = (stepMs: number, leastS = 60): string =>
  `${Math.max(leastS, Math.ceil((stepMs * 2) / 1000))}s`;

/** The position of a time on a grid, whose last step can be incomplete. */
export const gridIndex = (timesMs: readonly number[], stepMs: number, atMs: number): number =>
  atMs === timesMs.at(-1) ? timesMs.length - 1 : Math.round((atMs - (timesMs[0] ?? 0)) / stepMs);

/** A Prometheus matrix on its own grid: every series gets a value or null at each step, so gaps stay gaps. */
export function toGrid(
  result: readonly { metric: Labels; values: readonly (readonly [number, string])[] }[],
  startMs: number,
  endMs: number,
  stepMs: number,
): Matrix {
  const n = Math.max(0, Math.ceil((endMs - startMs) / stepMs - 1e-6)) + 1;
  const timesMs = Array.from({ length: n }, (_, i) => Math.min(endMs, startMs + i * stepMs));
  const series = result.map((r) => {
    const values: (number | null)[] = new Array<number | null>(n).fill(null);
    for (const [t, v] of r.values) {
      const i = gridIndex(timesMs, stepMs, t * 1000);
      if (i >= 0 && i < n) values[i] = parseValue(v);
    }
    return { labels: r.metric, values };
  });
  return { timesMs, stepMs, series, notes: [] };
}
export const parseValue = (s: string): number =>
  s === '+Inf' || s === 'Inf' ? Infinity : s === '-Inf' ? -Infinity : Number(s);

/** Running sums in one order; null counts as nothing but stays a gap at the top. */
export function stack(rows: readonly (readonly (number | null)[])[]): (number | null)[][] {
  const sum: number[] = [];
  return rows.map((row) =>
    row.map((v, i) => {
      sum[i] = (sum[i] ?? 0) + (v != null && Number.isFinite(v) ? Math.max(0, v) : 0);
      return v == null ? null : sum[i]!;
    }),
  );
}

/** Each value as its share of the sum at that time; rows that are not `counted` stay as they are. */
export function shares(
  rows: readonly (readonly (number | null)[])[],
  counted: (i: number) => boolean = () => true,
): (number | null)[][] {
  const sum: number[] = [];
  rows.forEach((row, i) => {
    if (counted(i))
      row.forEach((v, k) => {
        if (v != null && Number.isFinite(v)) sum[k] = (sum[k] ?? 0) + Math.max(0, v);
      });
  });
  return rows.map((row, i) =>
    row.map((v, k) => (v == null || !counted(i) ? v : sum[k] ? Math.max(0, v) / sum[k]! : null)),
  );
}

/** Pearson correlation of two rows over [from, to), 0 when either is constant or too short. */
export function likeness(
  a: readonly (number | null)[],
  b: readonly (number | null)[],
  from = 0,
  to = a.length,
): number {
  let n = 0,
    sa = 0,
    sb = 0,
    saa = 0,
    sbb = 0,
    sab = 0;
  for (let i = from; i < to; i++) {
    const x = a[i],
      y = b[i];
    if (x == null || y == null || !Number.isFinite(x) || !Number.isFinite(y)) continue;
    n++;
    sa += x;
    sb += y;
    saa += x * x;
    sbb += y * y;
    sab += x * y;
  }
  if (n < 8) return 0;
  const va = saa - (sa * sa) / n,
    vb = sbb - (sb * sb) / n;
  if (va <= Math.abs(saa) * 1e-12 || vb <= Math.abs(sbb) * 1e-12) return 0;
  return (sab - (sa * sb) / n) / Math.sqrt(va * vb);
}
