// Data frames: the columnar form of query results that transformations and panels work on. Pure.
import { label, type Labels } from '../series.ts';

/** A whole series in one table cell, with the value that represents it. */
export interface Trend {
  value: number | null;
  points: (number | null)[];
}
export type Cell = number | string | Trend | null;
export interface Field {
  name: string;
  /** Times are in Unix milliseconds. */
  type: 'time' | 'number' | 'string' | 'trend';
  values: Cell[];
  labels?: Labels;
  /** The name from the query's legend format. */
  legend?: string;
  /** The name that a transformation assigned. It takes precedence over `legend`. */
  alias?: string;
  /** Its number among the fields of the same name in a join. It stays if those are removed. */
  ordinal?: number;
  /** The query, in a frame that combines several. */
  ref?: string;
}
export interface Frame {
  /** The name of the query that returned it. */
  ref: string;
  fields: Field[];
}
export type Step = (frames: Frame[]) => Frame[];
export type Namer = (field: Field, frame: Frame) => string;

export const rowsOf = (frame: Frame): number[] => (frame.fields[0]?.values ?? []).map((_, i) => i);
export const timeOf = (frame: Frame): Field | undefined =>
  frame.fields.find((f) => f.type === 'time');
export const numbersOf = (frame: Frame): Field[] => frame.fields.filter((f) => f.type === 'number');
export const distinct = <T>(items: readonly T[]): T[] => [...new Set(items)];
export const scalar = (cell: Cell | undefined): number | string | null =>
  cell == null ? null : typeof cell === 'object' ? cell.value : cell;

/** Null unless the cell is a number or a string that spells one. */
export function numeric(cell: Cell | undefined): number | null {
  const value = scalar(cell);
  if (typeof value !== 'string') return value;
  return value.trim() === '' || Number.isNaN(Number(value)) ? null : Number(value);
}

export const column = (name: string, values: Cell[], type?: Field['type']): Field => ({
  name,
  type: type ?? (values.some((v) => typeof v === 'string') ? 'string' : 'number'),
  values,
});

/** One column per label name, with one row per label set. */
export const labelColumns = (sets: readonly Labels[]): Field[] =>
  distinct(distinct(sets).flatMap((labels) => Object.keys(labels).sort())).map((name) =>
    column(
      name,
      sets.map((labels) => label(labels, name)),
    ),
  );

export const selectRows = (frame: Frame, rows: readonly number[]): Frame => ({
  ...frame,
  fields: frame.fields.map((f) => ({ ...f, values: rows.map((i) => f.values[i] ?? null) })),
});

export function groups<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, T[]> {
  const out = new Map<K, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (!out.get(key)?.push(item)) out.set(key, [item]);
  }
  return out;
}

const collator = new Intl.Collator('en');
/** Missing values sort first. */
export function compareCells(a: Cell | undefined, b: Cell | undefined): number {
  const [x, y] = [scalar(a), scalar(b)];
  if (typeof x === 'string' || typeof y === 'string')
    return collator.compare(String(x ?? ''), String(y ?? ''));
  const rank = (v: number | null): number => (v === null || Number.isNaN(v) ? -Infinity : v);
  return rank(x) - rank(y) || 0;
}

/** Display names as Grafana derives them, because transformations and overrides refer to them. */
export function namer(frames: readonly Frame[]): Namer {
  const keys = distinct(
    frames.flatMap((frame) => frame.fields.flatMap((f) => Object.keys(f.labels ?? {}))),
  );
  return (field, frame) => {
    const given = field.alias || field.legend;
    if (given) return given;
    if (field.type === 'time' && !field.labels) return field.name;
    const labels = field.labels ?? {},
      pairs = Object.keys(labels)
        .sort()
        .map((key) => `${key}="${labels[key]}"`),
      suffix =
        keys.length === 1 ? label(labels, keys[0]!) : pairs.length ? `{${pairs.join(', ')}}` : '';
    if (suffix) return field.name === 'Value' ? suffix : `${field.name} ${suffix}`;
    if (field.ordinal) return `${field.name} ${field.ordinal}`;
    const namesakes = frame.fields.filter((f) => f.name === field.name);
    return namesakes.length > 1 ? `${field.name} ${namesakes.indexOf(field) + 1}` : field.name;
  };
}

/** By display name, or else by original name. */
export const findField = (frame: Frame, name: string, nameOf: Namer): Field | undefined =>
  frame.fields.find((f) => nameOf(f, frame) === name) ?? frame.fields.find((f) => f.name === name);

/** A step that handles each frame separately. Frames left without fields are dropped. */
export const eachFrame =
  (fieldsOf: (frame: Frame, nameOf: Namer) => Field[]): Step =>
  (frames) => {
    const nameOf = namer(frames);
    return frames
      .map((frame) => ({ ...frame, fields: fieldsOf(frame, nameOf) }))
      .filter((frame) => frame.fields.length);
  };
