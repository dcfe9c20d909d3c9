// Changes to entities: deployments, restarts, new exceptions and users' own events.
import type { EntityRef } from '../lib/entity.ts';
import { get, qs } from './http.ts';

export type EventKind =
  | 'deployment'
  | 'rollback'
  | 'config'
  | 'custom'
  | 'reboot'
  | 'oom_kill'
  | 'restart'
  | 'exception'
  | 'regression';

export interface ChangeEvent {
  id: string;
  time_ms: number;
  kind: EventKind;
  /** "Version 1.5.0 was deployed" */
  title: string;
  description: string;
  url: string;
  version: string;
  /** The ID of the error group, if it is about one. */
  group: string;
  author: string;
  /** Its subject, then where that runs. Empty if it concerns everything. */
  entities: EntityRef[];
}
export interface EventList {
  /** Newest first. */
  events: ChangeEvent[];
  /** The few that a notification would mention, in that order. */
  changes: ChangeEvent[];
  truncated: boolean;
}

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
