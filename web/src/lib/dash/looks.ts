// How single series, columns and values of a panel differ from the rest: names, units, colours, axes, words for values, links. Pure.
import { fixed, isUnit, type Shown, type Unit } from '../units.ts';
import { safeLink } from './markdown.ts';
import type { Field } from '../frames/frame.ts';
import { objects } from '../grafana/report.ts';
import { ALL, toParam, type Values } from './vars.ts';

export const DRAWS = ['lines', 'area', 'bars', 'points'] as const;
export type Draw = (typeof DRAWS)[number];
export const TONES = ['ok', 'warn', 'alarm', 'info', 'none'] as const;
export type Tone = (typeof TONES)[number];
export const MATCHES = ['name', 'regex', 'query', 'type', 'values'] as const;
export const CELLS = ['colour', 'plain', 'gauge'] as const;
/** From this value on the tone holds; `null` is the tone below all others. */
export interface Threshold {
  value: number | null;
  tone: Tone;
}
/** What is different about the series or columns that it matches; what is not given stays as the panel has it. */
export interface Override {
  by: (typeof MATCHES)[number];
  /** The name as it is shown or as it was, a regular expression for it, a query, a field type, or the value of all rows. */
  match: string;
  name?: string;
  unit?: Unit;
  /** Null is automatic, whatever the panel sets. */
  decimals?: number | null;
  /** One of the eight colours of series, from 1. */
  colour?: number;
  draw?: Draw;
  right?: boolean;
  /** Not stacked with the others. */
  apart?: boolean;
  /** Drawn below zero. */
  flip?: boolean;
  dashed?: boolean;
  hidden?: boolean;
  /** Where a column stands, from 0. */
  order?: number;
  /** Omitted from the legend. */
  unlisted?: boolean;
  min?: number;
  max?: number;
  /** The base of a logarithmic axis. */
  log?: number;
  axisLabel?: string;
  thresholds?: Threshold[];
  texts?: ValueText[];
  links?: Link[];
  cell?: (typeof CELLS)[number];
  noValue?: string;
}
/** Words in place of the values in [from, to]; both null for what has no value. */
export interface ValueText {
  from: number | null;
  to: number | null;
  text: string;
  tone: Tone | '';
  /** A regular expression for strings, in place of the range. `text` replaces the match. */
  match?: string;
}
export interface Link {
  title: string;
  url: string;
}

type Json = Record<string, unknown>;
const SLOTS = 8,
  TONED = ['ok', 'warn', 'alarm', 'info', 'none'] as const;
const text = (v: unknown): string => (typeof v === 'string' ? v : '');
const whole = (v: unknown, low: number, high: number): number | undefined =>
  typeof v === 'number' && Number.isInteger(v) && v >= low && v <= high ? v : undefined;
const number = (v: unknown): number | null =>
  typeof v === 'number' && Number.isFinite(v) ? v : null;

export function readOverride(o: Json): Override {
  const out: Override = {
    by: MATCHES.find((m) => m === o['by']) ?? 'name',
    match: text(o['match']),
  };
  const put = <K extends keyof Override>(key: K, value: Override[K]): void => {
    if (value !== undefined) out[key] = value;
  };
  put('name', text(o['name']) || undefined);
  put('unit', typeof o['unit'] === 'string' && isUnit(o['unit']) ? o['unit'] : undefined);
  put('decimals', o['decimals'] === null ? null : whole(o['decimals'], 0, 9));
  put('colour', whole(o['colour'], 1, SLOTS));
  put(
    'draw',
    DRAWS.find((d) => d === o['draw']),
  );
  put('order', whole(o['order'], 0, 1000));
  for (const k of ['right', 'apart', 'flip', 'dashed', 'hidden', 'unlisted'] as const)
    put(k, typeof o[k] === 'boolean' ? o[k] : undefined);
  for (const k of ['min', 'max'] as const) put(k, number(o[k]) ?? undefined);
  for (const k of ['axisLabel', 'noValue'] as const)
    put(k, typeof o[k] === 'string' ? o[k] : undefined);
  put('log', whole(o['log'], 2, 10));
  put(
    'cell',
    CELLS.find((c) => c === o['cell']),
  );
  if (o['thresholds']) out.thresholds = objects(o['thresholds']).map(readThreshold);
  if (o['texts']) out.texts = objects(o['texts']).map(readValueText);
  if (o['links']) out.links = objects(o['links']).map(readLink);
  return out;
}
export const readValueText = (o: Json): ValueText => ({
  from: number(o['from']),
  to: number(o['to']),
  text: text(o['text']),
  tone: TONED.find((t) => t === o['tone']) ?? '',
  ...(text(o['match']) ? { match: text(o['match']) } : {}),
});
export const readThreshold = (o: Json): Threshold => ({
  value: number(o['value']),
  tone: TONES.find((t) => t === o['tone']) ?? 'none',
});
export const readLink = (o: Json): Link => ({ title: text(o['title']), url: text(o['url']) });

const compiled = new Map<string, RegExp | null>(),
  COMPILED_MOST = 500;
/** `/…/i` or a bare expression; null when it does not compile. */
export function regex(source: string): RegExp | null {
  let re = compiled.get(source);
  if (re === undefined) {
    const m = /^\/([\s\S]*)\/([a-z]*)$/.exec(source);
    try {
      re = new RegExp(m ? m[1]! : source, (m?.[2] ?? '').replace(/[gy]/g, ''));
    } catch {
      re = null;
    }
    if (compiled.size > COMPILED_MOST) compiled.clear();
    compiled.set(source, re);
  }
  return re;
}

export type Look = Omit<Override, 'by' | 'match'> & { name: string };
/** What holds for one series or column: later overrides win, and each sees the name that the ones before gave. */
export function lookOf(
  name: string,
  query: string,
  overrides: readonly Override[],
  field?: Field,
): Look {
  let out: Look = { name };
  for (const { by, match, ...rest } of overrides) {
    const re = by === 'regex' ? regex(match) : null;
    const matches = {
      query: () => match === query,
      name: () => [out.name, name, field?.name].includes(match),
      regex: () => re?.test(out.name) || re?.test(name),
      type: () => match === field?.type,
      values: () => field?.values.every((v) => String(v) === match),
    };
    if (!matches[by]()) continue;
    out = {
      ...out,
      ...Object.fromEntries(Object.entries(rest).filter(([, v]) => v !== undefined)),
      name: rest.name
        ? re?.test(out.name)
          ? out.name.replace(re, rest.name)
          : rest.name
        : out.name,
    };
  }
  return out;
}

/** The words for a value, where the panel has some. */
export function wordsFor(
  v: number | string | null,
  texts: readonly ValueText[],
): ValueText | undefined {
  const n = v === null || v === '' ? NaN : Number(v),
    found = texts.find((t) => {
      if (t.match) return typeof v === 'string' && regex(t.match)?.test(v);
      if (t.from === null && t.to === null) return v === null || Number.isNaN(v);
      return n >= (t.from ?? -Infinity) && n <= (t.to ?? Infinity);
    });
  return found?.match && found.text
    ? { ...found, text: String(v).replace(regex(found.match)!, found.text) }
    : found;
}
/** A value as it is written: in words where there are some, else as a number with its unit. */
export const written = (
  v: number | null,
  unit: Unit,
  decimals: number | null,
  texts: readonly ValueText[],
): Shown => {
  const words = wordsFor(v, texts);
  return words?.text ? { text: words.text, unit: '' } : fixed(v, unit, decimals);
};

/** Only links that lead to the web or to a page here. */
export const openLinks = (links: readonly Link[]): Link[] =>
  links.filter((l) => safeLink(l.url.replace(/\$\{\w+(?::\w+)?\}|\$\w+/g, 'x')));
/** A link's address with the variables and the time written into it, escaped for a URL. */
export function linkTo(
  url: string,
  values: Values,
  time: { fromMs: number; toMs: number },
): string {
  const put = (name: string): string => {
    const { all, values: list } = values[name]!;
    return encodeURIComponent(
      url.startsWith('/dash/') ? (all ? ALL : toParam(list)) : list.join(','),
    );
  };
  return url.replace(/\$\{(\w+)(?::\w+)?\}|\$(\w+)/g, (whole, a?: string, b?: string) => {
    const name = a ?? b ?? '';
    if (name === '__from') return String(Math.round(time.fromMs));
    if (name === '__to') return String(Math.round(time.toMs));
    if (name === '__all_variables')
      return Object.keys(values)
        .map((v) => `var-${v}=${put(v)}`)
        .join('&');
    return Object.hasOwn(values, name) ? put(name) : whole;
  });
}
