// What the filters in the search bar let through, for every page that shows series or things with labels. Reading these in a
// component follows the bar.
import { computed, effect, signal } from '@preact/signals';
import { listAlarms, type AlarmList, type AlarmState } from '../api/alarms.ts';
import { labelValues } from '../api/prom.ts';
import {
  filterWords,
  jobSelector,
  keptAlarms,
  matchersOf,
  passes,
  searchWords,
  withFilters,
} from '../lib/filters.ts';
import type { Labels } from '../lib/series.ts';
import { chips, page, place, setChips } from './url.ts';

/** Whether a filter by this label acts on the page that is open. */
export const filterActs = (name: string): boolean =>
  (page.value?.filters?.test(place.value.path) ?? false) &&
  (page.value?.filterBy?.includes(name) ?? true);
/** For lists whose things have few labels (`filterBy`): whether one stays. */
export const keepsHere = (labels: Labels): boolean =>
  passes(
    labels,
    chips.value.filter((c) => filterActs(c.name)),
  );

const METRICS_MOST = 10_000,
  byJobSelector = computed(() => jobSelector(chips.value));
/** The metrics that have the filtered service in `job` instead of `service`, as OpenTelemetry's do. */
export const metricsByJob = signal<ReadonlySet<string>>(new Set());
effect(() => {
  const match = byJobSelector.value,
    stop = new AbortController();
  if (metricsByJob.peek().size) metricsByJob.value = new Set();
  if (match)
    labelValues('__name__', [match], METRICS_MOST, stop.signal).then(
      (names) => {
        if (names.length) metricsByJob.value = new Set(names);
      },
      () => undefined, // the filter then matches `service` alone
    );
  return () => stop.abort();
});

/** The query as it is asked while the filters hold. */
export const filtered = (query: string): string =>
  withFilters(query, chips.value, metricsByJob.value);
/** For lists: whether a thing with these labels stays. */
export const keeps = (labels: Labels): boolean => passes(labels, chips.value);
/** `service="checkout", env!="dev"`, for queries that are put together; empty without filters. */
export const filterMatchers = (): string => matchersOf(chips.value);
/** `service=checkout, env≠dev`; empty without filters. */
export const filtersSaid = (): string => filterWords(chips.value);
export const dropFilters = (): void => setChips([]);

// As many as the server gives at once. Beyond them a filtered list says that it is not complete.
const READ_MOST = 10_000;
export interface KeptAlarms extends AlarmList {
  /** How many alarms the answer was found among: what one more question costs. */
  read: number;
  complete: boolean;
}
/** The list of alarms as the filters leave it. Without filters it is the server's own. */
export async function listKeptAlarms(
  p: { q?: string; states?: readonly AlarmState[]; severity?: string; limit: number },
  s?: AbortSignal,
): Promise<KeptAlarms> {
  const { q = '', states = [], severity, limit } = p,
    filters = chips.peek();
  if (!filters.length) {
    const all = await listAlarms({ q, state: states.join(',') || undefined, severity, limit }, s);
    return { ...all, read: all.alarms.length, complete: true };
  }
  // All states are asked for, because the counts of the others are shown, too.
  const words = [q, searchWords(filters)].filter(Boolean).join(' '),
    all = await listAlarms({ q: words, severity, limit: READ_MOST }, s);
  return {
    version: all.version,
    ...keptAlarms(all.alarms, filters, states, limit),
    read: all.alarms.length,
    complete: all.alarms.length >= all.total,
  };
}
