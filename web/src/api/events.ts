// Changes to entities: deployments, restarts, new exceptions and users' own events.
import type { EntityRef } from '../lib/entity.ts';
import { get, qs } from './http.ts';
import type { EventList } from './types.ts';

export type { ChangeEvent, EventKind, EventList } from './types.ts';

/** An omitted field selects any value. */
export type EntityFilter = Partial<EntityRef>;
export interface Period {
  fromMs: number;
  toMs: number;
}

export function filterQuery(
  { type, name, namespace, environment }: EntityFilter,
  period: Period,
): string {
  const start = Math.floor(period.fromMs),
    end = Math.ceil(period.toMs);
  // An empty value excludes the entities that have one, so it must be sent.
  const exact = (value?: string) => (value === undefined ? [] : [value]);
  return qs({
    type,
    name,
    namespace: exact(namespace),
    environment: exact(environment),
    start,
    end,
  });
}

export const listEvents = (
  filter: EntityFilter,
  period: Period,
  signal?: AbortSignal,
): Promise<EventList> => get(`/api/v1/belfry/events${filterQuery(filter, period)}`, signal);

export const listKubernetesEvents = (
  filter: EntityFilter & { search?: string; warningsOnly: boolean },
  period: Period,
  signal?: AbortSignal,
): Promise<EventList> => {
  const more = qs({
    kind: 'kubernetes',
    q: filter.search,
    severity: filter.warningsOnly ? 'warning' : undefined,
  });
  return get(`/api/v1/belfry/events${filterQuery(filter, period)}&${more.slice(1)}`, signal);
};
