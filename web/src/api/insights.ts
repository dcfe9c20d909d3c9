// Root-cause analyses and incidents.
import type { Range } from '../lib/timespec.ts';
import { ask, get, qs } from './http.ts';
import type { AlarmInsights, EntityRef, IncidentDetail, IncidentList, Insights } from './types.ts';

export type { AlarmInsights, IncidentDetail, IncidentList, Insights };
export type { Incident, InsightCause, InsightEntity } from './types.ts';

const BASE = '/api/v1/belfry',
  incidentUrl = (id: string): string => `${BASE}/incidents/${encodeURIComponent(id)}`;

/** The server chooses the baseline. `scope` is the entity with the symptom. */
export async function findCauses(
  { period, scope, environment }: { period: Range; scope: EntityRef | null; environment: string },
  signal?: AbortSignal,
): Promise<Insights> {
  const body = {
    start: Math.floor(period.fromMs / 1000),
    end: Math.ceil(period.toMs / 1000),
    environment: environment || undefined,
    ...(scope && {
      scope: {
        kind: scope.type,
        name: scope.name,
        namespace: scope.namespace || undefined,
        environment: scope.environment || undefined,
      },
    }),
  };
  return (await ask<Insights>('/api/v1/insights', { method: 'POST', body, signal })).body;
}

/** The analyses of the last `limit` firings. */
export const getAlarmInsights = (
  id: string,
  limit: number,
  signal?: AbortSignal,
): Promise<AlarmInsights> =>
  get(`${BASE}/alarms/${encodeURIComponent(id)}/insights${qs({ limit })}`, signal);

export const listIncidents = (
  filter: {
    status?: string;
    min_alarms?: number;
    environment?: string;
    offset?: number;
    limit?: number;
  },
  signal?: AbortSignal,
): Promise<IncidentList> => get(`${BASE}/incidents${qs(filter)}`, signal);

export const getIncident = (id: string, signal?: AbortSignal): Promise<IncidentDetail> =>
  get(incidentUrl(id), signal);

export const exportIncident = async (id: string): Promise<string> =>
  (await ask<string>(`${incidentUrl(id)}/markdown`, { plain: true })).body;
