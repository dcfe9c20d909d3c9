// Alarms as they are now, what they were, and what people do about them.
import type { EntityRef } from '../lib/entity.ts';
import { ask, get, qs } from './http.ts';
import type {
  Responses,
  AlarmList,
  AlarmStrips as Strips,
  AlarmNotification as Told,
  AlarmDetail,
  AlarmHistoryEntry as HistoryEntry,
} from './types.ts';

export type { AlarmList, Strips, Told, AlarmDetail, HistoryEntry };

export type { Alarm, AlarmState, Counts, Names, Part, Seg, Severity } from '../lib/alarm_types.ts';

const A = '/api/v1/belfry/alarms',
  one = (id: string, rest = ''): string => `${A}/${encodeURIComponent(id)}${rest}`;
export const listAlarms = (
  p: {
    state?: string;
    severity?: string;
    q?: string;
    definition_id?: string;
    source?: string;
    entity_type?: string;
    entity?: string;
    namespace?: string | string[];
    environment?: string | string[];
    sort?: string;
    offset?: number;
    limit?: number;
  },
  s?: AbortSignal,
): Promise<AlarmList> =>
  // Watchdog and its like report no failure, so only a search lists them.
  get(
    A +
      qs({ ...p, pending_rules: 'true', control_alerts: String(Boolean(p.q || p.definition_id)) }),
    s,
  );
export function alarmsOfEntity(
  e: EntityRef & { alternatives?: readonly EntityRef[] },
  s?: AbortSignal,
  only: { state?: string; limit?: number } = {},
): Promise<AlarmList> {
  // In a list, an empty value is sent too. It excludes the alarms of entities with the same name.
  const scope = (field: 'namespace' | 'environment') =>
    e.alternatives?.some((other) => other[field]) ? [e[field]] : e[field];
  return listAlarms(
    {
      entity_type: e.type,
      entity: e.name,
      namespace: scope('namespace'),
      environment: scope('environment'),
      ...only,
    },
    s,
  );
}
export const getStrips = (
  fromMs: number,
  toMs: number,
  ids: readonly string[],
  s?: AbortSignal,
): Promise<Strips> =>
  get(
    `${A}/strips` + qs({ from: Math.round(fromMs), to: Math.round(toMs), ids: ids.join(',') }),
    s,
  );
export const getAlarm = (id: string, s?: AbortSignal): Promise<AlarmDetail> => get(one(id), s);
export const getHistory = (
  id: string,
  limit: number,
  s?: AbortSignal,
  before?: number,
): Promise<Responses['GET alarms/:id/history']> =>
  get(one(id, '/history') + qs({ limit, before }), s);
const send = async (path: string, method: string, body?: unknown): Promise<void> => {
  await ask(path, { method, body });
};
export const ackAlarm = (id: string, reason: string, untilMs: number): Promise<void> =>
  send(one(id, '/ack'), 'POST', { reason, until_ms: Math.round(untilMs) });
export const unackAlarm = (id: string): Promise<void> => send(one(id, '/ack'), 'DELETE');
export const muteAlarm = (id: string, reason: string, untilMs: number): Promise<void> =>
  send(one(id, '/mute'), 'POST', { reason, until_ms: Math.round(untilMs) });
export const unmuteAlarm = (id: string): Promise<void> => send(one(id, '/mute'), 'DELETE');
export const deleteAlarm = (id: string): Promise<void> => send(one(id), 'DELETE');
