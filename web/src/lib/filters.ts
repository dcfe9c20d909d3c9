// The filters of the search bar, applied: to queries as matchers, to things with labels as a yes or no. Pure.
import { serviceOfJob } from './alarm_subject.ts';
import type { Alarm, AlarmState, Counts } from './alarm_types.ts';
import { addMatchers, escapeRegex, quote } from './parse/promql.ts';
import type { Chip } from './query_string.ts';
import { label, type Labels } from './series.ts';

/** Several values of one label are alternatives; different labels must all hold, as must every "not". */
function groups(filters: readonly Chip[]): { name: string; values: string[]; not: boolean }[] {
  const out: { name: string; values: string[]; not: boolean }[] = [];
  for (const f of filters) {
    const held = f.not ? undefined : out.find((g) => !g.not && g.name === f.name);
    if (held) held.values.push(f.value);
    else out.push({ name: f.name, values: [f.value], not: f.not });
  }
  return out;
}

/** OTLP ingestion stores service.name as `job`, after an optional namespace and a slash. */
const jobPattern = (services: readonly string[]): string =>
  `(.*/)?(${services.map(escapeRegex).join('|')})`;

/** The query with the filters in every selector. For the metrics in `byJob`, `service` is matched against `job`. */
export const withFilters = (
  query: string,
  filters: readonly Chip[],
  byJob: ReadonlySet<string> = new Set(),
): string =>
  !filters.length
    ? query
    : addMatchers(query, (metric) =>
        groups(filters).map((g) =>
          g.name === 'service' && byJob.has(metric)
            ? { name: 'job', op: g.not ? '!~' : '=~', value: jobPattern(g.values) }
            : {
                name: g.name,
                op: g.not ? '!=' : g.values.length > 1 ? '=~' : '=',
                value: g.values.length > 1 ? g.values.map(escapeRegex).join('|') : g.values[0]!,
              },
        ),
      );

/** Selects the series that name a filtered service only in `job`; '' without a service filter. */
export function jobSelector(filters: readonly Chip[]): string {
  const services = filters.filter((f) => f.name === 'service' && f.value).map((f) => f.value);
  return services.length ? `{job=~${quote(jobPattern(services))}, service=""}` : '';
}

const filteredValue = (labels: Labels, name: string): string =>
  label(labels, name) ||
  (name === 'service' ? label(labels, 'service_name') || serviceOfJob(label(labels, 'job')) : '');

/** `service="checkout", env!="dev"`; empty without filters. */
export const matchersOf = (filters: readonly Chip[]): string =>
  filters.length ? withFilters('x', filters).slice(2, -1) : '';

/** Whether something with these labels is among what the filters let through. */
export const passes = (labels: Labels, filters: readonly Chip[]): boolean =>
  groups(filters).every((g) => g.values.includes(filteredValue(labels, g.name)) !== g.not);

/** Words that find at least every alarm that passes: the server's search narrows the list, `passes` decides. */
export const searchWords = (filters: readonly Chip[]): string =>
  groups(filters)
    .filter((g) => !g.not && g.values.length === 1 && g.values[0])
    .map((g) => (g.name === 'service' ? g.values[0] : `${g.name}=${g.values[0]}`))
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
  filters.map((f) => `${f.name}${f.not ? '≠' : '='}${f.value}`).join(', ');
