// What a panel displays for its data frames: names, formatted values, statuses and links. Pure.
import {
  compareCells,
  findField,
  namer,
  numeric,
  rowsOf,
  scalar,
  timeOf,
  type Cell,
  type Field,
  type Frame,
} from '../frames/frame.ts';
import { gridIndex, label } from '../series.ts';
import { THIN, type Shown, type Unit } from '../units.ts';
import { toParam } from './vars.ts';
import { lookOf, regex, wordsFor, written, type Link, type Look, type Tone } from './looks.ts';
import type { Panel } from './model.ts';
import { reduce, toneOf } from './reduce.ts';

type Inherited = 'unit' | 'thresholds' | 'texts' | 'links' | 'cell' | 'noValue';
/** A field with the panel's settings and its overrides applied. */
export type Column = Look &
  Required<Pick<Look, Inherited>> & { field: Field; frame: Frame; renamed: boolean };
export interface Displayed {
  value: number | null;
  shown: Shown;
  text: string;
  tone: Tone;
}

/** The references to data that names and links may contain. */
export const FIELD_REFERENCE =
    /\$\{__(?:field\.labels\.(\w+)|field\.(name|displayName)|series\.name)(?::\w+)?\}/g,
  CELL_REFERENCE =
    /\$\{__(?:value\.(raw|text|numeric)|data\.fields(?:\.([^.:}]+)|\[["']?(.+?)["']?\]))(?::(\w+))?\}/g;

const withField = (
  text: string,
  field: Field,
  name: string,
  encode: (s: string) => string = String,
): string =>
  text.replace(FIELD_REFERENCE, (_, key?: string, part?: string) =>
    encode(key ? label(field.labels ?? {}, key) : part === 'name' ? field.name : name),
  );

/** All fields, including hidden ones. `unitOf` infers a query's unit for panels that set none. */
export function columnsOf(
  p: Panel,
  frames: readonly Frame[],
  unitOf: (ref: string) => Unit = () => 'count',
): Column[] {
  const nameOf = namer(frames),
    // With automatic formats, the panel's settings apply to the values but not to the labels.
    formatsLabels = p.queries.some((q) => q.format);
  return frames.flatMap((frame) =>
    frame.fields.map((field): Column => {
      const ref = field.ref ?? frame.ref,
        name = nameOf(field, frame),
        look = lookOf(name, ref, p.overrides, formatsLabels ? field : { ...field, name }),
        column: Column = {
          unit: p.unit || unitOf(ref),
          decimals: p.decimals ?? undefined,
          min: p.min ?? undefined,
          max: p.max ?? undefined,
          thresholds: p.thresholds,
          texts: p.texts,
          links: p.cellLinks,
          cell: p.cell,
          noValue: p.noValue,
          ...look,
          name: withField(look.name, field, name),
          renamed: look.name !== name || !!field.alias,
          field,
          frame,
        };
      if (field.type === 'time' && p.type === 'table')
        return {
          ...column,
          unit: look.unit === 'from_now' ? look.unit : 'date_ms',
          thresholds: [],
          texts: [],
        };
      if (field.type === 'string' && !formatsLabels)
        return {
          ...column,
          unit: 'plain',
          thresholds: [],
          texts: column.texts.filter((t) => t.match),
        };
      return column;
    }),
  );
}

export function display(cell: Cell | undefined, c: Column): Displayed {
  const given = scalar(cell),
    value = numeric(given),
    mapping = wordsFor(given, c.texts),
    // Labels such as versions and ports look like numbers. Only a real unit reformats them.
    verbatim =
      typeof given === 'string' && (value === null || ['plain', 'none', 'count'].includes(c.unit)),
    words =
      mapping?.text || (verbatim ? given || c.noValue : (given === null && c.noValue) || null),
    shown =
      words === null ? written(value, c.unit, c.decimals ?? null, []) : { text: words, unit: '' };
  return {
    value,
    shown,
    text: shown.unit ? shown.text + THIN + shown.unit : shown.text,
    tone: mapping?.tone || toneOf(value, c.thresholds),
  };
}

/** The links of a cell. Dashboard variables in them are left for `linkTo`. */
export function cellLinks(c: Column, cell: Cell, row: number, columns: readonly Column[]): Link[] {
  const nameOf = (field: Field): string =>
      columns.find((other) => other.field === field)?.name ?? field.name,
    expand = (text: string, encode: (s: string) => string): string =>
      withField(text, c.field, c.name, encode).replace(
        CELL_REFERENCE,
        (_, part?: string, dotted?: string, quoted?: string, format?: string) => {
          const name = dotted ?? quoted ?? '',
            source = part
              ? cell
              : (findField(c.frame, name, nameOf) ?? c.frame.fields[Number(name)])?.values[row],
            value = part === 'text' ? display(cell, c).text : String(scalar(source) ?? '');
          return format === 'raw' ? value : encode(value);
        },
      );
  return c.links.map(({ title, url }) => ({
    title: expand(title, String),
    // Colons stay, so that `http://${__value.raw}` works for a host and port.
    url: expand(url, (s) =>
      encodeURIComponent(url.startsWith('/dash/') ? toParam([s]) : s).replaceAll('%3A', ':'),
    ),
  }));
}

export interface Stat extends Displayed {
  name: string;
  /** The name if it is displayed, else empty. */
  caption: string;
  column: Column;
  links: Link[];
}

/** The items of a stat, gauge or bars panel. */
export function statsOf(p: Panel, columns: readonly Column[]): Stat[] {
  const pattern = p.fields ? regex(p.fields) : null,
    chosen = columns.filter(
      (c) =>
        !c.hidden &&
        c.field.values.length &&
        (pattern ? pattern.test(c.name) : c.field.type === 'number'),
    );
  const rowName = (c: Column, row: number): string => {
    const siblings = columns.filter((other) => other.frame === c.frame && other !== c),
      labels = siblings
        .filter((other) => other.field.type === 'string')
        .map((other) =>
          other.field.values[row] ? display(other.field.values[row], other).text : '',
        )
        .filter(Boolean);
    if (c.renamed || !labels.length) return c.name;
    return [
      ...labels,
      ...(siblings.some((other) => other.field.type === 'number') ? [c.name] : []),
    ].join(' ');
  };
  const items = chosen
    .flatMap((c) => {
      const { values, type } = c.field;
      if (p.rows)
        return values
          .slice(0, p.rows)
          .map((cell, row) => ({ c, cell, row, name: rowName(c, row) }));
      const isDate =
        type === 'time' && /^(first|last|min|max)/.test(p.calc) && c.unit !== 'from_now';
      return [
        {
          c: isDate ? { ...c, unit: 'date_ms' as const } : c,
          cell: reduce(values, p.calc) as Cell,
          row: values.length - 1,
          name: c.name,
        },
      ];
    })
    .slice(0, p.rows || undefined);
  const hasLegend = p.queries.some((q) => !q.hidden && !q.format && q.legend);
  return items.map(({ c, cell, row, name }) => {
    const captioned =
      p.textMode === 'value_and_name' ||
      (p.textMode === 'auto' && (items.length > 1 || c.renamed || hasLegend));
    return {
      ...display(cell, c),
      ...(p.textMode === 'name' ? { text: name, shown: { text: name, unit: '' } } : {}),
      name,
      caption: captioned ? name : '',
      column: c,
      links: cellLinks(c, cell, row, columns),
    };
  });
}

export interface Table {
  columns: Column[];
  /** Row indexes, in display order. */
  rows: number[];
}
export function tableOf(all: readonly Column[], frame: Frame, sort: Panel['sort']): Table {
  const own = all.filter((c) => c.frame === frame),
    position = (c: Column): number => c.order ?? own.indexOf(c),
    keys = own.find((c) => c.name === sort?.column)?.field.values ?? [];
  return {
    columns: own.filter((c) => !c.hidden).sort((a, b) => position(a) - position(b)),
    rows: rowsOf(frame).sort(
      (a, b) => (sort?.descending ? -1 : 1) * compareCells(keys[a], keys[b]),
    ),
  };
}

/** The columns that a chart or state timeline plots. */
export const seriesOf = (p: Panel, columns: readonly Column[]): Column[] =>
  columns.filter(
    (c) =>
      !c.hidden &&
      timeOf(c.frame)?.values.length &&
      (c.field.type === 'number' || (p.type === 'timeline' && c.field.type === 'string')),
  );

export interface Grid {
  timesMs: readonly number[];
  stepMs: number;
}
/** One cell per step; null in gaps. */
export function onGrid(c: Column, { timesMs, stepMs }: Grid): Cell[] {
  const cells = timesMs.map((): Cell => null);
  for (const [row, ms] of timeOf(c.frame)!.values.entries()) {
    const i = gridIndex(timesMs, stepMs, Number(ms));
    if (i >= 0 && i < cells.length) cells[i] = c.field.values[row] ?? null;
  }
  return cells;
}

export interface State {
  fromMs: number;
  toMs: number;
  text: string;
  tone: Tone;
}
/** Periods with the same value mapping, else the same threshold range, else the same value. */
export function statesOf(c: Column, grid: Grid): State[] {
  const limits = c.thresholds.flatMap((t) => t.value ?? []).sort((a, b) => a - b),
    unmapped = { ...c, texts: [] },
    states: State[] = [];
  for (const [i, cell] of onGrid(c, grid).entries()) {
    const mapped = wordsFor(scalar(cell), c.texts);
    if (!mapped && (cell === null || Number.isNaN(cell))) continue;
    let { text, tone, value } = display(cell, c);
    if (!mapped && limits.length && value !== null) {
      const reached = limits.findLast((limit) => value >= limit);
      text = `${reached === undefined ? '<' : '≥'} ${display(reached ?? limits[0], unmapped).text}`;
    }
    const fromMs = grid.timesMs[i]!,
      toMs = grid.timesMs[i + 1] ?? fromMs + grid.stepMs,
      previous = states.at(-1);
    if (previous?.toMs === fromMs && previous.text === text) previous.toMs = toMs;
    else states.push({ fromMs, toMs, text, tone });
  }
  return states;
}

/** The ends of a gauge that shows these values. */
export function gaugeRange(
  c: Column,
  values: readonly (number | null)[],
): { min: number; max: number } {
  const highest = values.reduce<number>(
      (max, v) => (Number.isFinite(v) ? Math.max(max, v!) : max),
      0,
    ),
    full =
      c.unit === 'ratio'
        ? 1
        : c.unit === 'percent'
          ? 100
          : Math.max(0, ...c.thresholds.map((t) => t.value ?? 0));
  return { min: c.min ?? 0, max: c.max ?? (Math.max(full, highest) || 1) };
}
