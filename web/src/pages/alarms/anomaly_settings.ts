// An anomaly monitor's defaults and its condition in words. Pure.
import type { Monitor } from '../../api/definitions.ts';
import { label, type Labels } from '../../lib/series.ts';
import { onlyHighIsBad } from '../../lib/threshold.ts';
import { isUnit, unitFromWord, type Unit } from '../../lib/units.ts';
import type { ChartQuery } from '../../state/chart_actions.ts';

export const SIDES = { two: 'above or below', right: 'above', left: 'below' } as const;
const DISTANCES = { low: 'far ', medium: 'clearly ', high: '' } as const;
/** The units that notifications can format. The server infers the others. */
const UNIT_NAMES: readonly (readonly [Unit, string])[] = [
  ['seconds', 'seconds'],
  ['milliseconds', 'ms'],
  ['bytes', 'bytes'],
  ['bytes_si', 'bytes'],
  ['bytes_per_s', 'bytes/s'],
  ['per_s', '/s'],
  ['ratio', 'ratio'],
  ['percent', 'percent'],
];

export const unitNamed = (name = ''): Unit | null =>
  UNIT_NAMES.find(([, n]) => n === name)?.[0] ?? (isUnit(name) ? name : unitFromWord(name));

/** A counter only grows, so its rate is what can be unusual. */
const counterAsRate = (source: ChartQuery): ChartQuery =>
  /^[\w:]+_total(\{[^{}]*\})?$/.test(source.query.trim())
    ? { query: `rate(${source.query.trim()}[5m])` }
    : source;

export function querySettings(source: ChartQuery) {
  const { query, language, unit } = counterAsRate(source);
  return {
    query,
    language: language === 'logql' ? 'logql' : 'promql',
    unit: UNIT_NAMES.find(([u]) => u === unit)?.[1],
    tail: onlyHighIsBad(query) ? 'right' : 'two',
  } as const;
}

export const newMonitor = (name: string, query: ChartQuery): Monitor => ({
  name,
  ...querySettings(query),
  sensitivity: 'medium',
  alarm: {},
});

export const hasDefaultDetector = (m: Monitor): boolean => (m.detector ?? 'auto') === 'auto';

export const anomalyCondition = (m: Monitor): string =>
  hasDefaultDetector(m)
    ? `A series stays ${DISTANCES[m.sensitivity ?? 'medium']}${SIDES[m.tail ?? 'two']} the range that its history predicts.`
    : `A series is far ${SIDES[m.tail ?? 'two']} the range that the ${m.detector} detector expects.`;

/** Whether a monitor's result, or an alarm on it, belongs to this series of its query. */
export function isResultOf(series: Labels, result: Labels, m: Monitor): boolean {
  const replaced = ['__name__', ...Object.keys(m.labels ?? {})];
  return Object.entries(series).every(
    ([name, value]) =>
      replaced.includes(name) ||
      label(result, name === 'monitor' ? 'exported_monitor' : name) === value,
  );
}

export function unusedName(name: string, taken: readonly string[]): string {
  let out = name;
  for (let n = 2; taken.includes(out); n++) out = `${name} (${n})`;
  return out;
}

/** The page to open after a monitor was created. */
export const pageOfMonitor = (m: Monitor): [string, Record<string, string>] => [
  '/alarms/definitions',
  { tab: 'anomalies', sel: m.id ?? '' },
];
