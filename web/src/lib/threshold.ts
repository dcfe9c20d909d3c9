// Alarm thresholds: which one to suggest for a query, which ones cannot be reached, and their units. Pure.
import { guessLimit, plainNumber } from './alarm_words.ts';
import { metricsOf } from './parse/promql.ts';
import { parseNumber } from './timespec.ts';
import { fmt, type Unit } from './units.ts';

export interface Threshold {
  op: string;
  threshold: number;
}

const HEALTH_METRIC = /(^|_)(up|success|healthy|ready|has_leader)$/,
  HIGH_IS_GOOD = /avail|free|idle|success|remaining|expiry|hit_?rat/i,
  HIGH_IS_BAD = /error|fail|"5(\.\.|xx)/i,
  STRING = /"(?:\\.|[^"\\])*"/g;

/** A single metric such as `up`, whose value is 1 or 0. */
function isHealthFlag(query: string): boolean {
  const names = metricsOf(query);
  return (
    names.length === 1 &&
    HEALTH_METRIC.test(names[0]!) &&
    !/\b(sum|count|changes|rate|increase)|[-+*/]/.test(query.replace(STRING, '""'))
  );
}

/** Judges by the first telling word. Each subtraction before it reverses the direction, as in `1 - idle`. */
function directionOf(query: string): { lowIsBad: boolean; ofErrors: boolean } {
  // Only a matcher that selects an outcome tells anything; a service may have any name.
  const text = query.replace(
      /(\w+)\s*(=~|!~|!=|=)\s*"(?:\\.|[^"\\])*"/g,
      (all, name: string, op: string) =>
        op[0] === '=' && /mode|state|status|code|result|outcome|level/.test(name) ? all : '',
    ),
    good = text.search(HIGH_IS_GOOD),
    bad = text.search(HIGH_IS_BAD),
    ofErrors = bad >= 0 && (good < 0 || bad < good),
    at = ofErrors ? bad : good;
  if (at < 0) return { lowIsBad: false, ofErrors: false };
  const before = text.slice(0, at).replace(/"(?:\\.|[^"\\])*("|$)/g, ''),
    reversed = (before.match(/-/g)?.length ?? 0) % 2 === 1;
  return { lowIsBad: ofErrors === reversed, ofErrors: ofErrors || /success/i.test(text) };
}

/** Errors and latency, whose decrease needs no alarm. */
export function onlyHighIsBad(query: string): boolean {
  const { lowIsBad, ofErrors } = directionOf(query.replace(/![=~]\s*("[^"]*"|\w+)/g, '')),
    names = query.replace(STRING, '').replace(/\{.*?\}/g, ''),
    isLatency =
      /latency|duration/.test(names) && (!/count|_total/.test(names) || /_sum/.test(names));
  return !lowIsBad && (ofErrors || isLatency);
}

/** The value that means 100 %, or null if the query is not a percentage. */
export function fullOf(query: string, unit: Unit): number | null {
  if (unit === 'percent') return 100;
  // A rate of seconds, such as CPU time, is shown in percent but exceeds 100 % on several cores.
  if (unit === 'ratio') return /cpu/.test(query) && !/^\s*1\s*-|\//.test(query) ? null : 1;
  return unit === 'none' && query.includes('/') && HIGH_IS_BAD.test(query) ? 1 : null;
}

const twoDigits = (v: number): number => Number(v.toPrecision(2));

/** File systems differ in size, so no number of free bytes suits them all. Their free share does. */
export const alarmQueryOf = (query: string): string =>
  query.replace(
    /^\s*node_filesystem_(?:avail|free)_bytes(\{[^{}]*\})?\s*$/,
    '$& / node_filesystem_size_bytes$1',
  );

/** A starting point for an alarm on a query. `values` are its recent results and may be empty. */
export function suggestThreshold(query: string, unit: Unit, values: readonly number[]): Threshold {
  if (isHealthFlag(query)) return { op: '<', threshold: 1 };
  const seen = values.filter(Number.isFinite),
    { lowIsBad, ofErrors } = directionOf(query),
    whole = fullOf(query, unit),
    full = whole !== null && seen.every((v) => v <= whole) ? whole : null;
  if (full !== null && ofErrors)
    return lowIsBad ? { op: '<', threshold: full * 0.99 } : { op: '>', threshold: full * 0.05 };
  if (lowIsBad) {
    const least = seen.reduce((m, v) => (v > 0 ? Math.min(m, v) : m), Infinity),
      step = unit === 'seconds' && least > 2 * 86_400 ? 86_400 : 1,
      half = Number.isFinite(least) ? twoDigits(least / 2 / step) * step : null;
    return { op: '<', threshold: full === null ? (half ?? 1) : Math.min(half ?? full, full * 0.1) };
  }
  const above = seen.length ? guessLimit([seen.reduce((m, v) => Math.max(m, v))])! : null;
  if (full === null) return { op: '>', threshold: above ?? (unit === 'seconds' ? 1 : 0) };
  const idle = seen.length > 0 && seen.every((v) => v === 0);
  return { op: '>', threshold: idle ? full * 0.05 : Math.min(above ?? full, full * 0.95) };
}

/** Why an alarm with this condition may never fire; '' if nothing is known against it. */
export function unreachableThreshold(query: string, unit: Unit, t: Threshold): string {
  const flag = isHealthFlag(query),
    most = flag ? 1 : fullOf(query, unit),
    signed = /predict_linear|deriv|delta|-/.test(query.replace(STRING, '""')),
    neverNegative =
      flag ||
      (most !== null && !/predict_linear|deriv|delta/.test(query)) ||
      (!signed && /\b(rate|increase|count_over_time)\s*\(/.test(query));
  if (
    most !== null &&
    ((t.op === '>' && t.threshold >= most) || (t.op === '>=' && t.threshold > most))
  )
    return flag
      ? 'This value is 1 or 0, so the alarm will never fire. Use “below 1” to detect an outage.'
      : `This value does not normally exceed ${unit === 'none' ? most : fmt(most, unit)}, so the alarm may never fire.`;
  if (neverNegative && ((t.op === '<' && t.threshold <= 0) || (t.op === '<=' && t.threshold < 0)))
    return 'This value is not normally negative, so the alarm may never fire.';
  return '';
}

/** Suffixes with their factors, smallest first. */
type Suffixes = readonly (readonly [string, number])[];
const PREFIXES: Suffixes = [
    ['', 1],
    ['k', 1e3],
    ['M', 1e6],
    ['G', 1e9],
    ['T', 1e12],
  ],
  TIMES: Suffixes = [
    ['ns', 1e-9],
    ['µs', 1e-6],
    ['ms', 1e-3],
    ['s', 1],
    ['min', 60],
    ['h', 3600],
    ['d', 86_400],
  ],
  SECONDS_IN: Partial<Record<Unit, number>> = {
    seconds: 1,
    milliseconds: 1e-3,
    microseconds: 1e-6,
    nanoseconds: 1e-9,
    minutes: 60,
    hours: 3600,
    days: 86_400,
  };
const prefixed = (symbol: string): Suffixes => PREFIXES.map(([p, f]) => [p + symbol, f]),
  binary = (symbol: string): Suffixes =>
    ['', 'Ki', 'Mi', 'Gi', 'Ti'].map((p, i) => [p + symbol, 1024 ** i]);

/** The suffixes that a threshold is written with, and further ones that are only accepted. */
function suffixesOf(unit: Unit): [Suffixes, Suffixes] {
  const seconds = SECONDS_IN[unit];
  if (seconds)
    return [
      TIMES.map(([s, f]) => [s, f / seconds]),
      [
        ['us', 1e-6 / seconds],
        ['m', 60 / seconds],
      ],
    ];
  switch (unit) {
    case 'ratio':
      return [[['%', 0.01]], []];
    case 'percent':
      return [[['%', 1]], []];
    case 'bytes':
      return [binary('B'), prefixed('B')];
    case 'bytes_si':
      return [prefixed('B'), binary('B')];
    case 'bytes_per_s':
      return [prefixed('B/s'), [...binary('B/s'), ...prefixed('B'), ...binary('B')]];
    case 'bits_per_s':
      return [prefixed('b/s'), PREFIXES];
    case 'per_s':
      return [prefixed('/s'), [...PREFIXES, ['/min', 1 / 60]]];
    case 'celsius':
      return [[['°C', 1]], []];
    default:
      return [[], PREFIXES];
  }
}
const exact = (v: number): number => Number(v.toPrecision(12));

/** `200ms`, `5 %` or `10 GiB` in the unit of a query. A number without a suffix already is in that unit. */
export function parseQuantity(text: string, unit: Unit): number | null {
  const plain = parseNumber(text);
  if (plain !== null) return plain;
  const [, digits, suffix] = /^(.*\d\.?)\s*([^\d\s]+)$/.exec(text.trim()) ?? [],
    n = digits === undefined ? null : parseNumber(digits),
    factor = suffixesOf(unit)
      .flat()
      .find(
        ([s]) => s === suffix || (/^k|B/.test(s) && s.toLowerCase() === suffix?.toLowerCase()),
      )?.[1];
  return n === null || factor === undefined ? null : exact(n * factor);
}

/** The shortest exact way to write a value for `parseQuantity`. */
export function quantityText(v: number, unit: Unit): string {
  const [written, accepted] = suffixesOf(unit),
    texts = [...written, ...(unit === 'bytes' ? accepted : [])]
      .filter(([, f], i) => Math.abs(v) >= f || i === 0)
      .map(([s, f]) => `${plainNumber(exact(v / f))} ${s}`)
      .filter((t) => parseQuantity(t, unit) === v),
    digits = (t: string): number => t.indexOf(' ');
  return v === 0 || !texts.length
    ? plainNumber(v)
    : texts.reduce((a, b) => (digits(b) < digits(a) ? b : a));
}
