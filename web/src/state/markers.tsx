// The events of an entity in the time range, and the chart markers for them.
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { resolveEntities } from '../api/entities.ts';
import {
  listEvents,
  type ChangeEvent,
  type EntityFilter,
  type EventKind,
  type EventList,
  type Period,
} from '../api/events.ts';
import { entityKey, type EntityRef } from '../lib/entity.ts';
import { useAsk, type Loaded } from './live.ts';
import { PageMarkers, type Marker } from './page_markers.ts';
import { range } from './time.ts';
import { environment, param } from './url.ts';

const SHARE_MS = 2000,
  STEP_MS = 5000;
const LABELS: Partial<Record<EventKind, string>> = {
  config: 'Config change',
  reboot: 'Reboot',
  oom_kill: 'OOM kill',
  restart: 'Restart',
};

/** The panels of a page share a request, so it is not canceled with any of them. */
const requests = new Map<string, Promise<EventList>>();

/** Requests nothing without a filter. The period defaults to the page's time range. */
export function useEvents(
  filter: EntityFilter | null | undefined,
  period: Period = range.value,
): Loaded<EventList> {
  const { type, name, namespace } = filter ?? {},
    about = JSON.stringify([param('tenant'), !filter, type, name, namespace, filter?.environment]),
    fromMs = Math.floor(period.fromMs / STEP_MS) * STEP_MS,
    toMs = Math.ceil(period.toMs / STEP_MS) * STEP_MS,
    key = [about, fromMs, toMs].join();
  const load = (): Promise<EventList> => {
    if (!requests.has(key)) {
      requests.set(key, listEvents(filter!, { fromMs, toMs }));
      setTimeout(() => requests.delete(key), SHARE_MS);
    }
    return requests.get(key)!;
  };
  return useAsk(filter ? load : null, [key], about).value;
}

function labelOf({ kind, version, title }: ChangeEvent): string {
  if (version && kind === 'deployment') return version;
  if (version && kind === 'rollback') return `Rollback to ${version}`;
  if (kind === 'warning') title = title.split(':')[0]!;
  return LABELS[kind] ?? (title.length > 32 ? `${title.slice(0, 31)}…` : title);
}

/** Deployments come first, because the first of overlapping labels is shown. */
export function useMarkers(
  entity: EntityFilter | null | undefined,
  period?: Period,
): readonly Marker[] | undefined {
  const events = useEvents(entity, period).data?.events,
    rank = (e: ChangeEvent): number => (e.kind === 'deployment' || e.kind === 'rollback' ? 0 : 1);
  return useMemo(
    () =>
      events &&
      [...events]
        .sort((a, b) => rank(a) - rank(b))
        .map((e) => ({ atMs: e.time_ms, label: labelOf(e) })),
    [events],
  );
}

async function entityOfQueries(
  queries: readonly string[],
  signal: AbortSignal,
): Promise<EntityRef | null> {
  const found = await resolveEntities(
      queries.map((query) => ({ labels: {}, query })),
      signal,
    ),
    subjects = found.flatMap((entities) => entities.slice(0, 1));
  if (new Set(subjects.map(entityKey)).size !== 1) return null;
  const { type, name, namespace, environment: own } = subjects[0]!;
  return { type, name, namespace, environment: own || environment.value };
}

/** The entity that these queries select, unless they select several. */
export function useQueryEntity(queries: readonly string[]): EntityRef | null {
  const selective = queries.filter((query) => query.includes('=')),
    key = JSON.stringify([param('tenant'), selective]);
  return useAsk(
    selective.length ? (signal) => entityOfQueries(selective, signal) : null,
    [key],
    key,
  ).value.data;
}

export function useQueryMarkers(
  queries: readonly string[],
  period?: Period,
): readonly Marker[] | undefined {
  const e = useQueryEntity(queries);
  return useMarkers(
    e && { ...e, namespace: e.namespace || undefined, environment: e.environment || undefined },
    period,
  );
}

/** Marks the entity's events on every chart inside. */
export const EventMarkers = ({
  entity,
  children,
}: {
  entity: EntityFilter | null | undefined;
  children: ComponentChildren;
}) => <PageMarkers.Provider value={useMarkers(entity)}>{children}</PageMarkers.Provider>;
