// Time ranges as people write them and as the URL keeps them: `now-1h`, `yesterday 14:00`, `2026-11-22T14:00`, epoch ms. Pure.

import { moment, wall, type Wall } from './zone.ts';

export interface RangeSpec {
  from: string;
  to: string;
}
export interface Range {
  fromMs: number;
  toMs: number;
}

// What is understood here is what src/base/{number,duration,time}.h understand: tests/golden/spelling/times.tsv holds both.

/** A unit's milliseconds, how many make one of the unit above (0: nobody counts on in it), and its words. */
const UNITS: ReadonlyArray<readonly [number, number, RegExp]> = [
  [31_536_000_000, 0, /^(y|yrs?|years?)$/i],
  [604_800_000, 0, /^(w|wks?|weeks?)$/i],
  [86_400_000, 0, /^(d|days?)$/i],
  [3_600_000, 24, /^(h|hrs?|hours?)$/i],
  [60_000, 60, /^(m|mins?|minutes?)$/i],
  [1000, 60, /^(s|secs?|seconds?)$/i],
  [1, 0, /^(ms|msecs?|milliseconds?)$/i],
];
const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');

/** What word processors put in the place of a blank, a minus or an apostrophe. */
const plain = (text: string): string =>
  text
    .replace(/[\u00a0\u202f\u2009]/g, ' ')
    .replace(/\u2212/g, '-')
    .replace(/\u2019/g, "'")
    .trim();

/** `0,9`, `1 234,5`, `1.234,5`, `1,234.5`; null when it is no number, or has two readings like `1,234`. */
export function parseNumber(text: string): number | null {
  const t = plain(text);
  if (/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(t)) return Number(t);
  const m = /^([+-]?)([\d.,' ]+?)(e[+-]?\d+)?$/i.exec(t);
  if (!m) return null;
  let digits = m[2]!;
  const whole = digits.split(/[.,]/)[0]!;
  for (const mark of [' ', "'"])
    if (whole.includes(mark)) {
      if (!whole.split(mark).every((part, i) => (i ? /^\d{3}$/ : /^\d{1,3}$/).test(part)))
        return null;
      digits = digits.split(mark).join('');
    }
  const commas = digits.split(',').length - 1,
    dots = digits.split('.').length - 1;
  const decimal = !commas
    ? dots > 1
      ? ','
      : '.'
    : dots
      ? digits.lastIndexOf(',') > digits.lastIndexOf('.')
        ? ','
        : '.'
      : commas > 1
        ? '.'
        : ',';
  if (commas === 1 && !dots && /^[1-9]\d{0,2},\d{3}$/.test(digits)) return null;
  const group = decimal === ',' ? '.' : ',',
    [front = '', fraction, ...more] = digits.split(decimal);
  if (more.length || fraction?.includes(group)) return null;
  if (
    front.includes(group) &&
    !front.split(group).every((part, i) => (i ? /^\d{3}$/ : /^\d{1,3}$/).test(part))
  )
    return null;
  const value = front.split(group).join('') + (fraction === undefined ? '' : '.' + fraction);
  return /^(\d+\.?\d*|\.\d+)$/.test(value) ? Number(m[1]! + value + (m[3] ?? '')) : null;
}

/** `1h30m`, `1h30`, `1,5 h`, `90 days` to milliseconds; null when it is no duration: a bare number has no unit. */
export function parseDuration(text: string): number | null {
  let rest = plain(text),
    sum = 0,
    last = -1;
  if (!rest) return null;
  while (rest) {
    const m = /^(\d+)(?:[.,](\d+))?\s*([a-z]*)\s*/i.exec(rest);
    if (!m) return null;
    const [all, whole = '', fraction, word = ''] = m;
    rest = rest.slice(all.length);
    let unit = word === 'M' ? -1 : UNITS.findIndex((u) => u[2].test(word));
    const next = UNITS[last + 1];
    if (!word && !rest && !fraction && last >= 0 && next && Number(whole) < next[1])
      unit = last + 1;
    if (unit < 0 || unit <= last) return null;
    sum += Math.round(Number(`${whole}.${fraction ?? 0}`) * UNITS[unit]![0]);
    last = unit;
  }
  return sum;
}

/** The shortest exact spelling: 5400000 is `90m`. */
export function durationText(ms: number): string {
  for (const [i, u] of ['w', 'd', 'h', 'm', 's'].entries()) {
    const unit = UNITS[i + 1]![0];
    if (ms >= unit && ms % unit === 0) return ms / unit + u;
  }
  return Math.round(ms) + 'ms';
}

/** Six months before 31 August is the last of February. */
function addMonths(ms: number, months: number): number {
  const w = wall(ms),
    last = new Date(Date.UTC(w.year, w.month + months + 1, 0)).getUTCDate(),
    day = Math.min(w.day, last);
  return moment(w.year, w.month + months, day, w.hour, w.minute, w.second, w.ms);
}

/** The start of a unit, or with `end` that of the next one; weeks begin on Monday. */
function roundTo(ms: number, unit: string, end: boolean): number | null {
  const w = wall(ms),
    n = end ? 1 : 0;
  switch (unit) {
    case 's':
      return moment(w.year, w.month, w.day, w.hour, w.minute, w.second + n);
    case 'm':
      return moment(w.year, w.month, w.day, w.hour, w.minute + n);
    case 'h':
      return moment(w.year, w.month, w.day, w.hour + n);
    case 'd':
      return moment(w.year, w.month, w.day + n);
    case 'w':
      return moment(w.year, w.month, w.day - ((w.weekday + 6) % 7) + 7 * n);
    case 'M':
      return moment(w.year, w.month + n, 1);
    case 'y':
      return moment(w.year + n, 0, 1);
    default:
      return null;
  }
}

/** What stands behind `now`: `-1h30m`, `-6M`, `/d`, `-1d/d`. */
function relative(text: string, nowMs: number, end: boolean): number | null {
  const m = /^\s*(?:([+-])\s*([^/]+?)\s*)?(?:\/\s*(\w))?$/.exec(text);
  if (!m) return null;
  let ms = nowMs;
  if (m[2]) {
    const sign = m[1] === '-' ? -1 : 1,
      months = /^(\d{1,5})\s*(M|mo|months?)$/.exec(m[2]),
      length = months ? 0 : parseDuration(m[2]);
    if (length == null) return null;
    ms = months ? addMonths(nowMs, sign * Number(months[1])) : ms + sign * length;
  }
  return m[3] ? roundTo(ms, m[3], end) : ms;
}

const CLOCK =
  /^(?:(\d{1,2}):(\d\d)(?::(\d\d))?|(\d\d)(\d\d)(\d\d)?)(?:[.,](\d+))?\s*([ap]m)?\s*(z|utc|gmt|ut|([+-])(\d\d):?(\d\d)?)?$/;

/** A calendar day (month from 0) with what is written behind it; in the chosen time zone where none is. */
function dateTime(y: number, mo: number, d: number, clock: string): number | null {
  const m = clock ? CLOCK.exec(clock) : [];
  if (!m || mo < 0 || mo > 11 || d < 1 || d > new Date(y, mo + 1, 0).getDate()) return null;
  let h = Number(m[1] ?? m[4] ?? 0);
  const mi = Number(m[2] ?? m[5] ?? 0),
    s = Number(m[3] ?? m[6] ?? 0),
    f = Number((m[7] ?? '').slice(0, 3).padEnd(3, '0'));
  if (m[8]) {
    if (h < 1 || h > 12) return null;
    h = (h % 12) + (m[8] === 'pm' ? 12 : 0);
  }
  if (h > 23 || mi > 59 || s > 59) return null;
  if (!m[9]) return moment(y, mo, d, h, mi, s, f);
  const offset = (Number(m[11] ?? 0) * 60 + Number(m[12] ?? 0)) * 60_000;
  return Date.UTC(y, mo, d, h, mi, s, f) + (m[10] === '-' ? offset : -offset);
}

/** A date as people, databases and spreadsheets write it; null for 01/02/2026, which has two readings. */
function readDate(text: string): number | null {
  const t = text.replace(/^(mon|tue|wed|thu|fri|sat|sun)[a-z]*[,. ]+/, '');
  const year = (y: string): number => Number(y) + (y.length === 2 ? 2000 : 0);
  const month = (word: string): number => MONTHS.indexOf(word.slice(0, 3));
  const behind = (all: string): string | null => {
    const rest = t.slice(all.length);
    return !rest ? '' : /^[, t_]/.test(rest) ? rest.replace(/^[, ]*[t_]*\s*/, '') : null;
  };
  const at = (all: string, y: number, mo: number, d: number): number | null => {
    const clock = behind(all);
    return clock == null || (!clock && all.length < t.length) ? null : dateTime(y, mo, d, clock);
  };
  let m = /^(\d{4})([-/.])(\d{1,2})\2(\d{1,2})(?!\d)/.exec(t);
  if (m) return at(m[0], Number(m[1]), Number(m[3]) - 1, Number(m[4]));
  m = /^(\d{4})(\d\d)(\d\d)(?!\d)/.exec(t);
  if (m) return at(m[0], Number(m[1]), Number(m[2]) - 1, Number(m[3]));
  m = /^(\d{1,2})([-/.]) ?(\d{1,2})\2(\d{4}|\d\d)(?!\d)/.exec(t);
  if (m) {
    const a = Number(m[1]),
      b = Number(m[3]),
      dayFirst = m[2] === '.' || a > 12;
    if (!dayFirst && b <= 12 && a !== b) return null;
    return at(m[0], year(m[4]!), (dayFirst ? b : a) - 1, dayFirst ? a : b);
  }
  m = /^(\d{1,2})[-/. ]+([a-z]{3,})[-/. ]+(\d{4}|\d\d)(?!\d)/.exec(t);
  if (m) return at(m[0], year(m[3]!), month(m[2]!), Number(m[1]));
  m = /^([a-z]{3,})[. ]+(\d{1,2})[, ]+(\d{4}|\d\d)(?!\d)/.exec(t);
  return m ? at(m[0], year(m[3]!), month(m[1]!), Number(m[2])) : null;
}

/**
 * One end of a range to epoch ms; null when it cannot be understood. In the chosen time zone where none is written. `end`: of a
 * range, so that `now/d` is the end of the day.
 */
export function resolveTime(spec: string, nowMs: number, end = false): number | null {
  const as = plain(spec),
    text = as.toLowerCase();
  if (text.startsWith('now')) return relative(as.slice(3), nowMs, end);
  if (text.endsWith(' ago')) return relative('-' + as.slice(0, -4), nowMs, end);
  if (/^\d{12,14}$/.test(text)) return Number(text);
  if (/^\d{9,11}$/.test(text)) return Number(text) * 1000;
  const day = /^(today|yesterday|tomorrow)?\s*([^]*)$/.exec(text)!;
  if (day[1] || CLOCK.test(text)) {
    const here = wall(nowMs),
      shift = day[1] === 'yesterday' ? -1 : day[1] === 'tomorrow' ? 1 : 0,
      on = wall(moment(here.year, here.month, here.day + shift));
    if (day[2] && !/^\d{1,2}:/.test(day[2])) return null;
    return dateTime(on.year, on.month, on.day, day[2]!);
  }
  return readDate(text);
}

export function resolveRange(spec: RangeSpec, nowMs: number): Range | null {
  const fromMs = resolveTime(spec.from, nowMs),
    toMs = resolveTime(spec.to, nowMs, true);
  return fromMs == null || toMs == null || !(fromMs < toMs) ? null : { fromMs, toMs };
}

/** The URL's `t=`: `now-6h..now-5h`; a start alone lasts until now. */
export function parseRange(text: string): RangeSpec | null {
  const at = text.indexOf('..');
  if (at < 0) return text ? { from: text, to: 'now' } : null;
  return at < 1 || at + 2 >= text.length
    ? null
    : { from: text.slice(0, at), to: text.slice(at + 2) };
}
export const rangeText = (r: RangeSpec): string => `${r.from}..${r.to}`;

/** In lower case but for M, which is months. */
const tidy = (text: string): string =>
  text.trim().replace(/[a-z]+/gi, (word) => (word === 'M' ? word : word.toLowerCase()));

/** Free text of the time picker: a range `a to b`, `a - b`, `a..b`, one duration (`last 3h`, `3h`), or one start. */
export function parseFree(text: string, nowMs: number): RangeSpec | null {
  const t = plain(text)
    .replace(/^last\s+/i, '')
    .replace(/\s+/g, ' ');
  const words: Record<string, string> = {
    minute: '1m',
    hour: '1h',
    day: '1d',
    week: '7d',
    month: '1M',
    year: '1y',
  };
  const length = words[t.toLowerCase()] ?? t,
    months = /^(\d{1,5}) ?(M|mo|months?)$/.exec(length);
  if (months) return { from: `now-${months[1]}M`, to: 'now' };
  const span = parseDuration(length);
  if (span) return { from: 'now-' + durationText(span), to: 'now' };
  const one = { from: t, to: 'now' },
    two = /^(.+?)\s*(?:\.\.|\s+to\s+|\s+–\s+|\s+-\s+)\s*(.+)$/i.exec(t);
  const given = two && resolveTime(t, nowMs) == null ? { from: two[1]!, to: two[2]! } : one,
    from = tidy(given.from),
    to = tidy(given.to),
    spec = { from, to: /^\d{1,2}:\d\d/.test(to) ? onDayOf(from, to, nowMs) : to };
  return resolveRange(spec, nowMs) ? spec : null;
}
/** `yesterday 14:00 to 16:00` ends yesterday, too; an end before the beginning is on the next day. */
function onDayOf(from: string, clock: string, nowMs: number): string {
  const fromMs = resolveTime(from, nowMs);
  // A beginning that is a clock alone, or no day at all, leaves the end as it is.
  if (fromMs === null || !/\d.*\s\d{1,2}:|^(today|yesterday|tomorrow)\b/.test(from)) return clock;
  const day = /^(today|yesterday|tomorrow)\b/.exec(from)?.[1] ?? dateText(wall(fromMs)),
    to = `${day} ${clock}`,
    toMs = resolveTime(to, nowMs);
  if (toMs === null || toMs > fromMs) return to;
  const w = wall(fromMs);
  return `${dateText(wall(moment(w.year, w.month, w.day + 1)))} ${clock}`;
}
const dateText = (w: Wall): string => `${w.year}-${two(w.month + 1)}-${two(w.day)}`;

export const isLive = (r: RangeSpec): boolean => r.to === 'now';

export const PRESETS: ReadonlyArray<readonly [string, RangeSpec]> = [
  ['Last 5 minutes', { from: 'now-5m', to: 'now' }],
  ['Last 15 minutes', { from: 'now-15m', to: 'now' }],
  ['Last 30 minutes', { from: 'now-30m', to: 'now' }],
  ['Last hour', { from: 'now-1h', to: 'now' }],
  ['Last 3 hours', { from: 'now-3h', to: 'now' }],
  ['Last 6 hours', { from: 'now-6h', to: 'now' }],
  ['Last 12 hours', { from: 'now-12h', to: 'now' }],
  ['Last 24 hours', { from: 'now-1d', to: 'now' }],
  ['Last 7 days', { from: 'now-7d', to: 'now' }],
  ['Last 30 days', { from: 'now-30d', to: 'now' }],
  ['Today', { from: 'today', to: 'now' }],
  ['Yesterday', { from: 'yesterday', to: 'today' }],
];

const two = (n: number): string => String(n).padStart(2, '0');
const DAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const sameDate = (a: Wall, b: Wall): boolean => dateText(a) === dateText(b);

/** A moment in the chosen zone, as short as `near` (the moment it is read) allows: `14:32:10`, `Sat 14:32`, `2026-11-22 14:32`. */
export function clock(ms: number, nearMs: number, seconds = false): string {
  const d = wall(ms),
    time = `${two(d.hour)}:${two(d.minute)}` + (seconds ? ':' + two(d.second) : '');
  if (sameDate(d, wall(nearMs))) return time;
  if (Math.abs(nearMs - ms) < 6 * 86_400_000) return `${DAYS[d.weekday]} ${time}`;
  return `${dateText(d)} ${time}`;
}
export const fullTime = (ms: number): string => {
  const d = wall(ms),
    here = `${two(d.hour)}:${two(d.minute)}:${two(d.second)}`,
    utc = new Date(ms).toISOString().slice(11, 19);
  return `${dateText(d)} ${here}` + (utc === here ? ' UTC' : ` (${utc} UTC)`);
};
/** From a moment to the value of a `datetime-local` field, and back. */
export const fieldTime = (ms: number): string => {
  const d = wall(ms);
  return `${dateText(d)}T${two(d.hour)}:${two(d.minute)}`;
};
export const fromField = (text: string): number => resolveTime(text, 0) ?? NaN;

/** The name of a range that moves: a preset, or its length. Null for one with fixed ends. */
export function rangeTitle(spec: RangeSpec): string | null {
  const known = PRESETS.find(([, p]) => p.from === spec.from && p.to === spec.to);
  if (known) return known[0];
  const rel = /^now-([^/]+)$/.exec(spec.from);
  return rel && spec.to === 'now' ? `Last ${rel[1]}` : null;
}
/** Both ends, the day once: `Thu 14:00 – 16:00`, `2026-11-02 09:00 – 2026-11-04 12:00`. */
export function rangeClock(r: Range, nowMs: number): string {
  const from = clock(r.fromMs, nowMs);
  if (sameDate(wall(r.fromMs), wall(r.toMs))) return `${from} – ${clock(r.toMs, r.toMs)}`;
  return `${from} – ${sameDate(wall(r.toMs), wall(nowMs)) ? 'today ' : ''}${clock(r.toMs, nowMs)}`;
}

/** `3 s ago`, `12 min ago`, absolute past a day. */
export function ago(ms: number, nowMs: number): string {
  const s = Math.max(0, Math.round((nowMs - ms) / 1000));
  if (s < 2) return 'now';
  if (s < 90) return `${s} s ago`;
  if (s < 5400) return `${Math.round(s / 60)} min ago`;
  if (s < 86_400) return `${Math.round(s / 3600)} h ago`;
  return clock(ms, nowMs);
}

/** `41 d`, `3 h 12 min`: how long something has lasted. */
export function lasted(ms: number): string {
  const s = Math.max(0, Math.floor(ms / 1000));
  if (s < 90) return `${s} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min`;
  if (s < 86_400) return `${Math.floor(s / 3600)} h ${Math.floor((s % 3600) / 60)} min`;
  return `${Math.floor(s / 86_400)} d`;
}

/** A range without its future part. One that lies entirely in the future becomes the last minute. */
export const untilNow = (r: Range, nowMs: number): Range => {
  if (r.toMs <= nowMs) return r;
  const toMs = Math.floor(nowMs);
  return { fromMs: r.fromMs < toMs - 1000 ? r.fromMs : toMs - 60_000, toMs };
};
