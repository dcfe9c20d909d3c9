// The filters of the search bar, applied: to queries as matchers, to things with labels as a yes or no. Pure.
import type { Alarm, AlarmState, Counts } from './alarm_types.ts';
import { chipHead, wordsOfChips } from './bar_filters.ts';
import { isLiteral, valuesRegex, type Word } from './filter_syntax.ts';
import { entityField } from './entity.ts';
import { hostOfLabels } from './hosts.ts';
import { addMatchers, quote } from './parse/promql.ts';
import type { Chip } from './query_string.ts';
import { label, type Labels } from './series.ts';

/** Label matchers cannot compare numbers, so comparisons apply only to logs and traces. */
export const appliesToLabels = (f: Chip): boolean => !f.op || f.op === '=~';
const groups = (filters: readonly Chip[]): Word[] => wordsOfChips(filters.filter(appliesToLabels));
const regexOf = (w: Word): string => (w.op ? w.any[0]! : valuesRegex(w.any));

/**
 * The labels that stand in for `service` and `host`. OTLP ingestion stores service.name as `job`, after an optional
 * namespace and a slash. Exporters have the host in `instance`, before an optional port.
 */
const FALLBACKS = new Map([
  ['service', { name: 'job', regex: (values: string) => `(.*/)?(${values})` }],
  ['host', { name: 'instance', regex: (values: string) => `(${values})(:[0-9]+)?` }],
]);
export const FALLBACK_FILTERS = [...FALLBACKS.keys()];
/** Whether a metric is filtered by the fallback label of a filter. */
export type UsesFallback = (filter: string, metric: string) => boolean;

/** The query with the filters in every selector. */
export const withFilters = (
  query: string,
  filters: readonly Chip[],
  usesFallback?: UsesFallback,
): string =>
  !filters.length
    ? query
    : addMatchers(query, (metric) =>
        groups(filters).map((w) => {
          const other = usesFallback?.(w.field, metric) && FALLBACKS.get(w.field),
            op = w.not ? '!~' : '=~';
          if (other) return { name: other.name, op, value: other.regex(regexOf(w)) };
          return isLiteral(w)
            ? { name: w.field, op: w.not ? '!=' : '=', value: w.any[0]! }
            : { name: w.field, op, value: regexOf(w) };
        }),
      );

/** Selects the series that have a filtered value only in the fallback label; '' without a filter of that name. */
export function fallbackSelector(filters: readonly Chip[], name: string): string {
  const other = FALLBACKS.get(name),
    values = groups(filters.filter((f) => f.name === name && f.value)).map(regexOf);
  return other && values.length
    ? `{${other.name}=~${quote(other.regex(values.join('|')))}, ${name}=""}`
    : '';
}

function filteredValue(labels: Labels, name: string): string {
  const own = label(labels, name);
  if (own) return own;
  if (name === 'service')
    return entityField(name, labels) || label(labels, 'job').replace(/^[^/]*\//, '');
  return name === 'host' ? hostOfLabels(labels) : '';
}

/** `service="checkout", env!="dev"`; empty without filters. */
export const matchersOf = (filters: readonly Chip[], usesFallback?: UsesFallback): string =>
  withFilters('x', filters, usesFallback).slice(2, -1);

/** Matches the whole value, as PromQL does. JavaScript has no inline flags, and rejects some of RE2's syntax. */
function matchesRegex(regex: string, value: string): boolean {
  const [, flags = '', rest] = /^(?:\(\?(\w+)\))?(.*)$/s.exec(regex)!;
  try {
    return new RegExp(`^(?:${rest})$`, flags.includes('i') ? 'isu' : 'su').test(value);
  } catch {
    return false;
  }
}

/** Whether something with these labels is among what the filters let through. */
export function passes(labels: Labels, filters: readonly Chip[]): boolean {
  return groups(filters).every((w) => {
    const value = filteredValue(labels, w.field);
    return (isLiteral(w) ? value === w.any[0] : matchesRegex(regexOf(w), value)) !== w.not;
  });
}

/** Words that find at least every alarm that passes: the server's search narrows the list, `passes` decides. */
export const searchWords = (filters: readonly Chip[]): string =>
  groups(filters)
    .filter((w) => !w.not && isLiteral(w) && w.any[0])
    .map((w) => (FALLBACKS.has(w.field) ? w.any[0] : `${w.field}=${w.any[0]}`))
    .join(' ');

/** A list of alarms of every state as the filters leave it, counted anew. No states means all of them. */
export function keptAlarms(
  alarms: readonly Alarm[],
  filters: readonly Chip[],
  states: readonly AlarmState[],
  limit: number,
): { counts: Counts; total: number; alarms: Alarm[] } {
  const counts: Counts = { ALARM: 0, UNDETERMINED: 0, OK: 0 },
    passed = alarms.filter((a) => passes(a.labels, filters));
  for (const a of passed) counts[a.state]++;
  const found = states.length ? passed.filter((a) => states.includes(a.state)) : passed;
  return { counts, total: found.length, alarms: found.slice(0, limit) };
}

export const filterWords = (filters: readonly Chip[]): string =>
  filters
    .filter(appliesToLabels)
    .map((f) => chipHead(f) + f.value)
    .join(', ');
