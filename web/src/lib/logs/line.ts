// A line as the page shows it: its message first, then its fields; nothing in it acts. Pure.
import { aliasesOf } from '../entity.ts';
import { escapeRegex } from '../parse/promql.ts';
import type { Labels } from '../series.ts';
import { hostLabels, plainName } from './logql.ts';

export interface LogRow {
  /** Since 1970, in nanoseconds, as text. */
  timeNs: string;
  timeMs: number;
  text: string;
  stream: Labels;
  /** What was sent with the line. */
  sent: Labels;
  /** What the query read from its text. */
  read: Labels;
}

export type Level = 'error' | 'warn' | 'info' | 'debug';
export const LEVELS: readonly Level[] = ['error', 'warn', 'info', 'debug'];
/** The stored levels are more than have a colour. */
export const levelGroup = (level: string): Level =>
  /^(error|fatal|critical)$/.test(level)
    ? 'error'
    : level === 'warn'
      ? 'warn'
      : /^(debug|trace)$/.test(level)
        ? 'debug'
        : 'info';

const at = (labels: Labels, name: string): string =>
  Object.hasOwn(labels, name) ? labels[name]! : '';
export const fieldOf = (r: LogRow, ...names: readonly string[]): string => {
  for (const name of names)
    for (const labels of [r.sent, r.read, r.stream]) if (at(labels, name)) return at(labels, name);
  return '';
};
export const levelOf = (r: LogRow): string => fieldOf(r, 'detected_level', 'level');
export const serviceOf = (r: LogRow): string => fieldOf(r, ...aliasesOf('service'), 'job');
const known = (id: string): string => {
  const small = id.toLowerCase();
  return /^([\da-f]{16}|[\da-f]{32})$/.test(small) && !/^0+$/.test(small) ? small : '';
};
/** The id that a text names as JSON, logfmt and many patterns of loggers write it, or a header of W3C. */
const idIn = (text: string, what: 'trace' | 'span'): string => {
  const header = /\b00-([\da-f]{32})-([\da-f]{16})-[\da-f]{2}\b/i.exec(text),
    named = new RegExp(`\\b${what}[_.-]?id["']?\\s*[:=]\\s*["']?([\\da-f]{16,32})\\b`, 'i');
  return known(header?.[what === 'trace' ? 1 : 2] ?? named.exec(text)?.[1] ?? '');
};
export const traceOf = (r: LogRow): string =>
  known(fieldOf(r, 'trace_id', 'traceid', 'traceID', 'traceId')) || idIn(r.text, 'trace');
export const spanOf = (r: LogRow): string =>
  known(fieldOf(r, 'span_id', 'spanid', 'spanID', 'spanId')) || idIn(r.text, 'span');
export const hostOf = (r: LogRow): string => fieldOf(r, ...hostLabels());

/** Colours of terminals go; other control characters, and those that turn the direction of a text, become visible. */
export const inert = (text: string): string =>
  text
    .replace(/\p{Cc}\[[\d;:]*m/gu, '')
    .replace(/\p{Cc}/gu, (c) => {
      const code = c.charCodeAt(0);
      if (c === '\t' || c === '\n') return c;
      return code < 0x20 ? String.fromCharCode(PICTURES + code) : `‹${hex(code)}›`;
    })
    .replace(
      /[\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g,
      (c) => `‹${hex(c.charCodeAt(0))}›`,
    );
/** Undoes `inert` for text that was copied from a displayed line. */
export const withControls = (text: string): string =>
  text.replace(/‹([\dA-F]{4})›|[\u2400-\u241f]/g, (c, code?: string) =>
    String.fromCharCode(code ? parseInt(code, 16) : c.charCodeAt(0) - PICTURES),
  );
/** Where Unicode has pictures of control characters. */
const PICTURES = 0x2400,
  hex = (code: number): string => code.toString(16).toUpperCase().padStart(4, '0');

export interface Shown {
  message: string;
  fields: readonly (readonly [string, string])[];
}
const MESSAGES = ['message', 'msg', 'log', 'body', 'event', 'short_message', '@message'],
  TOLD =
    /^(@?timestamp|time|ts|level|lvl|severity(_text|_number)?|trace_?id|span_?id|trace_flags)$/i,
  /** OpenTelemetry's attributes that would fill a row. The expanded line shows them. */
  BULKY = /^(code_|telemetry_sdk_|exception_stacktrace$|observed_timestamp$)/,
  FIELDS_MOST = 24;

const valueText = (v: unknown): string => (typeof v === 'string' ? v : JSON.stringify(v));

export interface TextField {
  name: string;
  value: string;
  /** LogQL cannot ask for it. */
  list?: boolean;
}
const PAIR = /(?:^|\s)([\p{L}_][\w.-]*)=("(?:[^"\\]|\\.)*"|[^\s"]*)/gu,
  STRING_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;
/** A filter needs a number as it is written, and parsing rounds 64-bit IDs. */
const quoteInexact = (token: string): string =>
  token[0] === '"' || String(+token) === token ? token : `"${token}"`;

/** What a text says by itself, with the names that LogQL has for it: an object of JSON, or pairs like `took=3ms`. */
export function fieldsIn(text: string): TextField[] {
  const out: TextField[] = [],
    add = (o: object, before: string): void => {
      for (const [k, v] of Object.entries(o) as [string, unknown][]) {
        const name = before + plainName(k);
        if (v && typeof v === 'object' && !Array.isArray(v)) add(v, name + '_');
        else out.push({ name, value: valueText(v), list: Array.isArray(v) });
      }
    };
  if (text.startsWith('{'))
    try {
      add(JSON.parse(text.replace(STRING_OR_NUMBER, quoteInexact)) as object, '');
      return out;
    } catch {
      /* it only begins like JSON */
    }
  for (const [, name, value] of text.matchAll(PAIR))
    out.push({
      name: plainName(name!),
      value: value!.startsWith('"') ? value!.slice(1, -1).replace(/\\(.)/g, '$1') : value!,
    });
  return out;
}

/** The values of a valid JSON object as they are written. Parsing would round long IDs and turn 1.50 into 1.5. */
function writtenValues(json: string): Map<string, string> {
  const out = new Map<string, string>();
  let depth = 0,
    key = '',
    from = -1;
  for (const m of json.matchAll(/"(?:[^"\\]|\\.)*"|[{}[\],:]/g)) {
    const token = m[0];
    if (depth === 1 && from >= 0 && (token === ',' || token === '}')) {
      out.set(key, json.slice(from, m.index).trim());
      from = -1;
    } else if (depth === 1 && from < 0 && token[0] === '"') key = JSON.parse(token) as string;
    else if (depth === 1 && token === ':') from = m.index + 1;
    depth += /^[{[]/.test(token) ? 1 : /^[}\]]/.test(token) ? -1 : 0;
  }
  return out;
}

/** An object of JSON gives its message, then what else it says; the columns beside it are left out. */
export function shownOf(r: LogRow): Shown {
  const sent = Object.entries(r.sent).filter(
    ([k]) => !TOLD.test(k) && !BULKY.test(k) && k !== 'detected_level',
  );
  if (r.text.startsWith('{'))
    try {
      const all = Object.entries(JSON.parse(r.text) as Record<string, unknown>),
        message = MESSAGES.map((m) => all.find(([k]) => k === m)).find(
          (m) => m && typeof m[1] === 'string',
        ),
        written = writtenValues(r.text);
      if (message)
        return {
          message: inert(message[1] as string),
          fields: [
            ...all
              .filter(([k]) => k !== message[0] && !TOLD.test(k))
              .map(([k, v]) => [k, typeof v === 'string' && v ? v : written.get(k)!] as const),
            ...sent,
          ]
            .slice(0, FIELDS_MOST)
            .map(([k, v]) => [inert(k), inert(v)] as const),
        };
    } catch {
      /* it only begins like JSON */
    }
  return {
    message: inert(r.text),
    fields: sent.slice(0, FIELDS_MOST).map(([k, v]) => [inert(k), inert(v)] as const),
  };
}

/** Tells lines that have a text, in any case: in themselves, or in a value beside them. */
export function finder(text: string): (r: LogRow) => boolean {
  const wanted = new RegExp(escapeRegex(text), 'i');
  return (r) => {
    if (wanted.test(r.text)) return true;
    for (const labels of [r.sent, r.stream])
      for (const name in labels) if (wanted.test(labels[name]!)) return true;
    // A row displays fields as name=value, and JSON strings without their escapes.
    if (!text.includes('=') && !r.text.includes('\\')) return false;
    const { message, fields } = shownOf(r);
    return wanted.test([message, ...fields.map(([k, v]) => `${k}=${v}`)].join(' '));
  };
}

/** Whether a line is one of a pattern, whose gaps are written `<_>`. */
export const isOf = (pattern: string, text: string): boolean =>
  new RegExp(`^${pattern.split('<_>').map(escapeRegex).join('[^]*?')}$`).test(text);

/** The text cut where one of the wanted texts stands, in any case: [part, wanted]. */
export function markedParts(
  text: string,
  wanted: readonly string[],
): (readonly [string, boolean])[] {
  if (!wanted.length) return [[text, false]];
  const low = text.toLowerCase(),
    out: (readonly [string, boolean])[] = [];
  // Some letters are longer in small ones; then the places would not fit.
  if (low.length !== text.length) return [[text, false]];
  const texts = wanted.map((w) => w.toLowerCase());
  let from = 0;
  for (;;) {
    let first = -1,
      length = 0;
    for (const w of texts) {
      const i = low.indexOf(w, from);
      if (i >= 0 && (first < 0 || i < first || (i === first && w.length > length))) {
        first = i;
        length = w.length;
      }
    }
    if (first < 0) break;
    if (first > from) out.push([text.slice(from, first), false]);
    out.push([text.slice(first, first + length), true]);
    from = first + length;
  }
  if (from < text.length) out.push([text.slice(from), false]);
  return out;
}

/** How many lines at the end have the same time as the last one. */
export function tied(rows: readonly LogRow[]): number {
  let n = 0;
  while (n < rows.length && rows[rows.length - 1 - n]!.timeNs === rows[rows.length - 1]!.timeNs)
    n++;
  return n;
}
/** Lines of an answer that begins at the time of the last row: those that are here already come once more, in any order. */
export function following(rows: readonly LogRow[], next: readonly LogRow[]): LogRow[] {
  const keyOf = (r: LogRow): string => JSON.stringify([r.text, r.stream, r.sent]),
    here = new Map<string, number>(),
    last = rows[rows.length - 1]?.timeNs;
  for (const r of rows.slice(rows.length - tied(rows)))
    here.set(keyOf(r), (here.get(keyOf(r)) ?? 0) + 1);
  return next.filter((r) => {
    if (r.timeNs !== last) return true;
    const left = here.get(keyOf(r)) ?? 0;
    here.set(keyOf(r), left - 1);
    return left <= 0;
  });
}

/** The same line in another answer. */
export const sameLine = (a: LogRow, b: LogRow): boolean =>
  a === b || (a.timeNs === b.timeNs && a.text === b.text && serviceOf(a) === serviceOf(b));

/** Labels, attributes and parsed fields after those of `first`. A taken name gets Loki's suffix `_extracted`. */
export function fieldsObject(r: LogRow, first: Labels = {}): Labels {
  const out = new Map(Object.entries(first));
  for (const labels of [r.stream, r.sent, r.read])
    for (const [name, value] of Object.entries(labels)) {
      let free = name;
      while (out.has(free) && out.get(free) !== value) free += '_extracted';
      out.set(free, value);
    }
  return Object.fromEntries(out);
}

/** All that is known of a line, as one object. */
export const lineObject = (r: LogRow): Record<string, unknown> =>
  fieldsObject(r, {
    timestamp: new Date(r.timeMs).toISOString().replace(/\d{3}Z$/, r.timeNs.slice(-9) + 'Z'),
    line: r.text,
  });
