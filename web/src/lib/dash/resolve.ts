// The parts of a panel that depend on the dashboard's variables and time range. Pure.
import { isObject } from '../grafana/report.ts';
import { resolveTime, type Range } from '../timespec.ts';
import type { Panel } from './model.ts';
import { interpolate, type Moment, type Values } from './vars.ts';

function mapStrings<T>(json: T, change: (text: string) => string): T {
  if (typeof json === 'string') return change(json) as T;
  if (Array.isArray(json)) return json.map((item) => mapStrings(item, change)) as T;
  if (!isObject(json)) return json;
  return Object.fromEntries(
    Object.entries(json).map(([key, v]) => [change(key), mapStrings(v, change)]),
  ) as T;
}

/** Substitutes variables in the settings. Queries and links have their own escaping. */
export function resolvePanel(p: Panel, values: Values, moment: Moment): Panel {
  const text = (s: string): string => interpolate(s, values, moment, 'text'),
    { interval, timeFrom, timeShift } = p;
  return {
    ...p,
    ...mapStrings({ interval, timeFrom, timeShift }, (s) => interpolate(s, values, moment, 'csv')),
    axisLabel: text(p.axisLabel),
    transformations: mapStrings(p.transformations, text),
    overrides: p.overrides.map((o) => ({
      ...o,
      match: text(o.match),
      name: o.name && text(o.name),
    })),
  };
}

/** `24h`, `now-24h` or `now/d`, relative to a time. Null if empty or invalid. */
export const timeBefore = (text: string, ms: number): number | null =>
  text ? resolveTime(text.startsWith('now') ? text : `now-${text}`, ms) : null;

/** The panel's own range applies only while the dashboard's range is relative. */
export function panelRange(p: Panel, { fromMs, toMs }: Range, relative: boolean): Range {
  const shifted = (ms: number): number => timeBefore(p.timeShift, ms) ?? ms;
  return {
    fromMs: shifted((relative ? timeBefore(p.timeFrom, toMs) : null) ?? fromMs),
    toMs: shifted(toMs),
  };
}

/** A chart's accessible table view: the last value of each series. */
export const asTable = (p: Panel): Panel =>
  p.transformations.length
    ? {
        ...p,
        type: 'table',
        queries: p.queries.map((q) => ({ ...q, format: q.format ?? 'series' })),
        transformations: [
          ...p.transformations,
          { id: 'reduce', options: { reducers: ['lastNotNull'] } },
        ],
      }
    : { ...p, type: 'table', queries: p.queries.map((q) => ({ ...q, format: undefined })) };
