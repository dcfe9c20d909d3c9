// Converts field settings, which have the same form in a panel's defaults and in its overrides. Pure.
import { FIELD_REFERENCE } from '../dash/display.ts';
import type { Look, Threshold, ValueText } from '../dash/looks.ts';
import type { Panel } from '../dash/model.ts';
import { escapeRegex } from '../parse/promql.ts';
import type { Unit } from '../units.ts';
import { choice, dismiss } from './audit.ts';
import { linksOf } from './links.ts';
import { num, obj, objects, str, type Json, type Notes } from './report.ts';
import { slotOfColour, toneOfColour, unitOfGrafana } from './units.ts';

export type Settings = Partial<Look>;
/** Grafana anchors a pattern that has no slashes. */
export const anchored = (pattern: string): string =>
  pattern.startsWith('/') ? pattern : `/^${pattern}$/`;
export const defined = <T extends object>(settings: T): T =>
  Object.fromEntries(Object.entries(settings).filter(([, v]) => v !== undefined)) as T;

export function decimalsOf(given: unknown): number | undefined {
  const count = num(given);
  return count === null || count < 0 ? undefined : Math.min(9, Math.round(count));
}

export function unitOf(given: unknown, n: Notes): Unit | undefined {
  const { unit, note } = unitOfGrafana(str(given));
  if (note) n.change(note);
  return unit || undefined;
}

function mappingOf(mapping: Json, n: Notes): ValueText[] {
  const options = obj(mapping['options']),
    to = (result: unknown, condition: Partial<ValueText>): ValueText[] => {
      const { text, color } = obj(result);
      return text || color
        ? [
            {
              from: null,
              to: null,
              text: str(text),
              tone: color ? toneOfColour(str(color)) : '',
              ...condition,
            },
          ]
        : [];
    },
    equals = (value: unknown): Partial<ValueText> =>
      num(value) !== null || /^(null|nan)$/i.test(String(value))
        ? { from: num(value), to: num(value) }
        : { match: `/^${escapeRegex(str(value))}$/` };
  switch (String(mapping['type'])) {
    case 'value':
      return Object.entries(options).flatMap(([value, result]) => to(result, equals(value)));
    case 'range':
      return to(options['result'], { from: num(options['from']), to: num(options['to']) });
    case 'regex':
      return to(options['result'], { match: anchored(str(options['pattern'])) });
    case 'special':
      return to(
        options['result'],
        /null|nan/.test(str(options['match']))
          ? {}
          : equals(str(options['match']).replace('empty', '')),
      );
    case '1':
      return to(mapping, equals(mapping['value']));
    case '2':
      return to(mapping, { from: num(mapping['from']), to: num(mapping['to']) });
    default:
      n.change('a value mapping has an unknown type');
      return [];
  }
}

/** The `valueMaps` and `rangeMaps` of singlestat panels and old table columns. */
export function legacyMappings(from: Json, n: Notes): ValueText[] {
  const active = num(from['mappingType']);
  return [from['valueMaps'], from['rangeMaps']]
    .flatMap((maps, i) => objects(maps).map((m) => ({ ...m, type: i + 1 })))
    .filter((m) => !active || m.type === active)
    .flatMap((m) => mappingOf(m, n))
    .filter((t) => t.from !== null || t.to !== null || t.match || t.text !== 'N/A'); // an empty panel says so itself
}

function thresholdsOf(given: Json, field: Settings, panel: Panel, n: Notes): Threshold[] {
  const steps = objects(given['steps']).map((step) => ({
      value: num(step['value']),
      tone: toneOfColour(str(step['color'])),
    })),
    relative = choice(given, 'mode', ['absolute', 'percentage'], n) === 'percentage',
    unit = field.unit ?? panel.unit,
    min = field.min ?? panel.min ?? 0,
    max = field.max ?? panel.max ?? (unit === 'percent' ? 100 : unit === 'ratio' ? 1 : null);
  if (steps.length < 2) return [];
  if (relative && max === null) {
    n.change('percentage thresholds require a min and a max; they were skipped');
    return [];
  }
  // The first step is the base, whatever its value.
  return steps.map(({ value, tone }, i) => ({
    value: !i || value === null ? null : relative ? min + ((max! - min) * value) / 100 : value,
    tone,
  }));
}

type Property = (value: unknown, n: Notes, panel: Panel, field: Settings) => Settings;
const cellOf = (type: string, n: Notes): Settings => {
  if (/gauge|basic/.test(type)) return { cell: 'gauge' };
  if (!/^(color-.*|auto|sparkline|)$/.test(type))
    n.change(`cells of type ${type.slice(0, 40)} are shown as text`);
  return { cell: type.startsWith('color') ? 'colour' : 'plain' };
};

/** By Grafana's property ID, in the order of evaluation. */
export const PROPERTIES: Readonly<Record<string, Property>> = {
  displayName(value, n) {
    if (!/\$\{?__/.test(str(value).replace(FIELD_REFERENCE, '')))
      return { name: str(value) || undefined };
    n.change(`the display name ${str(value).slice(0, 60)} is not converted`);
    return {};
  },
  unit: (value, n) => ({ unit: unitOf(value, n) ?? 'plain' }),
  decimals: (value) => ({ decimals: decimalsOf(value) ?? null }),
  min: (value) => ({ min: num(value) ?? undefined }),
  max: (value) => ({ max: num(value) ?? undefined }),
  noValue: (value) => ({ noValue: String(value ?? '') }),
  mappings(value, n) {
    dismiss(value);
    return { texts: objects(value).flatMap((m) => mappingOf(m, n)) };
  },
  thresholds: (value, n, panel, field) => ({
    thresholds: thresholdsOf(obj(value), field, panel, n),
  }),
  color(value, n, { type }) {
    const { mode, fixedColor } = obj(value);
    if (str(mode).startsWith('continuous')) n.change('the continuous color scale is not converted');
    if (type === 'timeseries')
      return { colour: (mode === 'fixed' && slotOfColour(str(fixedColor))) || undefined };
    return !mode || mode === 'thresholds' ? {} : { thresholds: [] };
  },
  links(value, n, { type }) {
    const links = linksOf(value, n);
    if (!links.length || ['table', 'stat', 'gauge', 'bargauge'].includes(type)) return { links };
    n.change('data links on charts are not converted');
    return {};
  },
  'custom.cellOptions'(value, n) {
    dismiss(value);
    if (obj(value)['applyToRow'] === true)
      n.change('the color applies to the cell, not to its row');
    return cellOf(str(obj(value)['type']), n);
  },
  'custom.displayMode': (value, n) => cellOf(str(value), n),
  'custom.hidden': (value) => ({ hidden: !!value }),
  'custom.hideFrom.viz': (value) => ({ hidden: !!value }),
  'custom.hideFrom'(value) {
    dismiss(value);
    return { hidden: obj(value)['viz'] === true, unlisted: obj(value)['legend'] === true };
  },
  'custom.axisPlacement': (value) => ({ right: value === 'right' }),
  'custom.axisLabel': (value) => ({ axisLabel: str(value) || undefined }),
  'custom.scaleDistribution'(value, n, { type }) {
    const base = num(obj(value)['log']) === 2 ? 2 : 10;
    return choice(obj(value), 'type', type === 'timeseries' ? ['linear', 'log'] : ['linear'], n) ===
      'log'
      ? { log: base }
      : {};
  },
  'custom.fillOpacity': (value, _, { draw }) =>
    draw === 'bars' || draw === 'points' ? {} : { draw: (num(value) ?? 0) > 5 ? 'area' : 'lines' },
  'custom.drawStyle': (value, _n, _p, { draw }) => ({
    draw: value === 'bars' || value === 'points' ? value : (draw ?? 'lines'),
  }),
  'custom.lineStyle'(value) {
    dismiss(value);
    return { dashed: /dash|dot/.test(str(obj(value)['fill'])) };
  },
  'custom.transform': (transform, n) => ({
    flip: choice({ transform }, 'transform', ['', 'negative-Y'], n) !== '',
  }),
};

/** `read` returns the value of a property, or undefined if it is not set. */
export function settingsOf(read: (id: string) => unknown, panel: Panel, n: Notes): Settings {
  const settings: Settings = {};
  for (const [id, convert] of Object.entries(PROPERTIES)) {
    const value = read(id);
    if (value !== undefined) Object.assign(settings, defined(convert(value, n, panel, settings)));
  }
  return settings;
}
