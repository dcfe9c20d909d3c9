// What the filters in the search bar let through, for every page that shows series or things with labels. Reading these in a
// component follows the bar.
import { computed, effect, signal } from '@preact/signals';
import { listAlarms, type AlarmList, type AlarmState } from '../api/alarms.ts';
import { labelValues } from '../api/prom.ts';
import {
  appliesToLabels,
  FALLBACK_FILTERS,
  fallbackSelector,
  filterWords,
  keptAlarms,
  matchersOf,
  passes,
  searchWords,
  withFilters,
} from '../lib/filters.ts';
import { entityField } from '../lib/entity.ts';
import { inEnvironment, promqlIn } from '../lib/environment.ts';
import type { Chip } from '../lib/query_string.ts';
import type { Labels } from '../lib/series.ts';
import { environmentLabels } from './environments.ts';
import { chips, environment, page, place, setParams } from './url.ts';

const labelsInEnvironment = (labels: Labels): boolean =>
  !environment.value || inEnvironment(entityField('environment', labels), environment.value);
const scoped = (query: string): string => promqlIn(query, environment.value, environmentLabels());
const scopedMatchers = (matchers: string): string => scoped(`x{${matchers}}`).slice(2, -1);

/** Whether a filter applies to the page that is open. */
export const filterActs = (c: Chip): boolean =>
  (page.value?.filters?.test(place.value.path) ?? false) &&
  (page.value?.filterBy?.includes(c.name) ?? true) &&
  (!!page.value?.listsRecords || appliesToLabels(c));
/** For lists whose things have few labels (`filterBy`): whether one stays. */
export const keepsHere = (labels: Labels): boolean =>
  labelsInEnvironment(labels) && passes(labels, chips.value.filter(filterActs));

const METRICS_MOST = 10_000;
/** For `service` and `host`: the metrics that have the filtered value in `job` or `instance` instead. */
export const fallbackMetrics = signal<ReadonlyMap<string, ReadonlySet<string>>>(new Map());
for (const name of FALLBACK_FILTERS) {
  const selector = computed(() => fallbackSelector(chips.value, name)),
    set = (metrics: readonly string[]): void => {
      if (metrics.length || fallbackMetrics.peek().get(name)?.size)
        fallbackMetrics.value = new Map(fallbackMetrics.peek()).set(name, new Set(metrics));
    };
  effect(() => {
    const match = selector.value,
      stop = new AbortController();
    set([]);
    // If the request fails, the filter matches its own label alone.
    if (match)
      labelValues('__name__', [match], METRICS_MOST, stop.signal).then(set, () => undefined);
    return () => stop.abort();
  });
}

/** The query as it is asked while the filters hold. */
export function filtered(query: string): string {
  const metrics = fallbackMetrics.value;
  return withFilters(
    scoped(query),
    chips.value,
    (name, metric) => !!metrics.get(name)?.has(metric),
  );
}
/** For lists: whether a thing with these labels stays. */
export const keeps = (labels: Labels): boolean =>
  labelsInEnvironment(labels) && passes(labels, chips.value);
/** `service="checkout", env!="dev"`, for queries that are put together; empty without filters. */
export const filterMatchers = (): string => matchersOf(chips.value);
/** The same for node_exporter's metrics, which have the host in `instance`. */
export const hostMatchers = (): string =>
  scopedMatchers(matchersOf(chips.value, (name) => name === 'host'));
/** `service=checkout, env≠dev`; empty without filters. */
export const filtersSaid = (): string =>
  [environment.value && `environment=${environment.value}`, filterWords(chips.value)]
    .filter(Boolean)
    .join(', ');
export const dropFilters = (): void => setParams({ f: undefined, env: undefined });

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
    const all = await listAlarms(
      { q, state: states.join(',') || undefined, severity, limit, environment: environment.peek() },
      s,
    );
    return { ...all, read: all.alarms.length, complete: true };
  }
  // All states are asked for, because the counts of the others are shown, too.
  const words = [q, searchWords(filters)].filter(Boolean).join(' '),
    all = await listAlarms(
      { q: words, severity, limit: READ_MOST, environment: environment.peek() },
      s,
    );
  return {
    version: all.version,
    ...keptAlarms(all.alarms, filters, states, limit),
    read: all.alarms.length,
    complete: all.alarms.length >= all.total,
  };
}
