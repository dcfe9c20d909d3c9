// A table in the result of a PxL script, and how its values are displayed. Pure.
import { inert } from '../logs/line.ts';
import { clock, fullTime } from '../timespec.ts';
import { fmt, THIN, type Unit } from '../units.ts';
import { isObject, objectIn, type JsonObject } from './json.ts';
import type {
  PxlValue as Value,
  PxlRow as Row,
  PxlColumn as Column,
  PxlTable as Table,
} from '../../api/types.ts';

export type { Value, Row, Column, Table };

export const columnIndex = (t: Table, name: string): number =>
  t.columns.findIndex((c) => c.name === name);
export const isTime = (c: Column): boolean => c.type === 'TIME64NS' || c.semantic === 'ST_TIME_NS';
export const isNumeric = (c: Column): boolean =>
  (c.type === 'INT64' || c.type === 'FLOAT64') && !isTime(c);
export const millisecondsOf = (nanoseconds: Value | undefined): number =>
  Math.round(Number(nanoseconds) / 1e3) / 1e3;

/** A value times `factor` is in `unit`. */
export interface Measure {
  unit: Unit;
  factor: number;
}
const MEASURES = new Map<string, Measure>([
  ['ST_BYTES', { unit: 'bytes', factor: 1 }],
  ['ST_PERCENT', { unit: 'ratio', factor: 1 }],
  ['ST_DURATION_NS', { unit: 'nanoseconds', factor: 1 }],
  ['ST_DURATION_NS_QUANTILES', { unit: 'nanoseconds', factor: 1 }],
  ['ST_THROUGHPUT_PER_NS', { unit: 'per_s', factor: 1e9 }],
  ['ST_THROUGHPUT_BYTES_PER_NS', { unit: 'bytes_per_s', factor: 1e9 }],
]);
export const measureOf = (c: Column): Measure =>
  MEASURES.get(c.semantic) ?? { unit: 'count', factor: 1 };

export interface ScriptLink {
  script: string;
  args: Record<string, string>;
}
export interface Cell {
  text: string;
  link?: ScriptLink;
  tone?: 'alarm' | 'warn';
}

const QUANTILES = ['p50', 'p90', 'p99'];
/** The library script that describes an entity. Its argument has the same name. */
const ENTITY_SCRIPTS = new Map([
  ['ST_SERVICE_NAME', 'service'],
  ['ST_POD_NAME', 'pod'],
  ['ST_IP_ADDRESS', 'ip'],
]);

export function entityLink(c: Column, name: string): ScriptLink | undefined {
  const script = ENTITY_SCRIPTS.get(c.semantic),
    // Scripts also put addresses into service and pod columns, and socket paths into address columns.
    shape = script === 'ip' ? /^[\da-f]*[.:][\da-f.:]+$/i : /^[^/[]+\//;
  return script && shape.test(name) ? { script, args: { [script]: name } } : undefined;
}

function referenceCell(reference: JsonObject): Cell {
  const { label, script, args } = reference,
    text = inert(String(label ?? ''));
  if (typeof script !== 'string' || !script) return { text };
  const pairs = Object.entries(isObject(args) ? args : {}).map(([k, v]) => [k, String(v)]);
  return { text, link: { script: script.replace(/^px\//, ''), args: Object.fromEntries(pairs) } };
}

function numberCell(c: Column, value: number): Cell {
  const measure = MEASURES.get(c.semantic);
  if (measure) return { text: fmt(value * measure.factor, measure.unit) };
  if (c.semantic === 'ST_HTTP_RESP_STATUS' && (value >= 400 || value === 0))
    return { text: String(value), tone: value >= 400 && value < 500 ? 'warn' : 'alarm' };
  // An integer without a unit may be an identifier, such as a port or a PID, so it is not rounded.
  return { text: Number.isInteger(value) ? String(value) : fmt(value) };
}

const fraction = (ms: number): string => '.' + String(Math.floor(ms) % 1000).padStart(3, '0');

/** The text of a cell is always inert. */
export function cellOf(c: Column, value: Value | undefined, nowMs: number): Cell {
  if (value == null) return { text: '' };
  if (isTime(c)) {
    const ms = millisecondsOf(value);
    return { text: ms > 0 ? clock(ms, nowMs, true) + fraction(ms) : '' };
  }
  if (typeof value === 'number' || (c.type === 'INT64' && MEASURES.has(c.semantic)))
    return numberCell(c, Number(value));
  const object = /^ST_.*(QUANTILES|REFERENCE|STATUS)$/.test(c.semantic) && objectIn(value);
  if (!object) return { text: inert(String(value)), link: entityLink(c, String(value)) };
  if (c.semantic === 'ST_SCRIPT_REFERENCE') return referenceCell(object);
  if (c.semantic.endsWith('STATUS'))
    return { text: inert(String(object['phase'] ?? object['state'] ?? value)) };
  const { unit } = measureOf(c);
  return { text: QUANTILES.map((q) => `${q} ${fmt(Number(object[q]), unit)}`).join(' · ') };
}

/** The unrounded value, for tooltips. */
export const exactText = (c: Column, value: Value | undefined): string =>
  isTime(c) && Number(value) > 0 ? fullTime(millisecondsOf(value)) : inert(String(value ?? ''));

function sortKey(c: Column, value: Value | undefined): string | number {
  if (isTime(c) || isNumeric(c)) return Number(value);
  if (c.semantic.endsWith('QUANTILES')) return Number(objectIn(value)?.['p50']);
  return cellOf(c, value, 0).text;
}

export function sortRows(
  t: Table,
  rows: readonly Row[],
  column: number,
  descending: boolean,
): Row[] {
  const sign = descending ? -1 : 1;
  return rows
    .map((row) => ({
      row,
      key: row[column] === null ? sign * Infinity : sortKey(t.columns[column]!, row[column]),
    }))
    .sort((a, b) => (a.key < b.key ? -sign : a.key > b.key ? sign : 0))
    .map((r) => r.row);
}

/** Matches the raw values, and numbers as they are displayed, such as `1.5 ms`. */
export function filterRows({ columns, rows }: Table, text: string): readonly Row[] {
  const plain = (s: string): string => s.toLowerCase().replaceAll(THIN, ' '),
    wanted = plain(text.trim()),
    has = (s: string): boolean => plain(s).includes(wanted);
  if (!wanted) return rows;
  return rows.filter((row) =>
    columns.some((c, i) => has(String(row[i])) || (isNumeric(c) && has(cellOf(c, row[i], 0).text))),
  );
}

const HTTP_PAYLOAD = /^(req|resp)_(headers|body)$/;
/** The columns that a list shows. HTTP headers and bodies are left to the row's details, unless little else is there. */
export function listedColumns(t: Table): number[] {
  const all = t.columns.map((_, i) => i),
    brief = all.filter((i) => !HTTP_PAYLOAD.test(t.columns[i]!.name));
  return columnIndex(t, 'req_headers') >= 0 && brief.length >= 4 ? brief : all;
}

/** The trace and the calling span in a row's W3C `traceparent` request header. */
export function traceOf(
  columns: readonly Column[],
  row: Row,
): { trace: string; span: string } | null {
  const headers = objectIn(row[columns.findIndex((c) => c.name === 'req_headers')]) ?? {},
    value = Object.entries(headers).find(([name]) => name.toLowerCase() === 'traceparent')?.[1],
    match = /^[\da-f]{2}-(?!0{32})([\da-f]{32})-([\da-f]{16})-/.exec(String(value));
  return match && { trace: match[1]!, span: match[2]! };
}
