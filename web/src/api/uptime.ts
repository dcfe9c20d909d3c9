// Uptime monitors.
import type { Range } from '../lib/timespec.ts';
import { ask, get } from './http.ts';

export type MonitorType = 'http' | 'tcp' | 'ping' | 'certificate' | 'heartbeat';
export type Verdict = 'up' | 'down' | 'unknown';

/** Which optional fields a monitor has depends on its type. */
export interface MonitorSettings {
  name: string;
  type: MonitorType;
  enabled: boolean;
  interval_ms: number;
  target?: string;
  timeout_ms?: number;
  keyword?: string;
  verify_tls?: boolean;
  follow_redirects?: boolean;
  certificate_days?: number;
  locations?: string[];
  retries?: number;
  retry_interval_ms?: number;
  accepted_statuses?: string[];
  /** Header values, the password and the token are masked when read. */
  headers?: Record<string, string>;
  username?: string;
  password?: string;
  bearer_token?: string;
  grace_ms?: number;
  schedule?: string;
  time_zone?: string;
}
export interface MonitorResult {
  time_ms: number;
  result: 'success' | 'failure';
  reason: string;
  location?: string;
  duration_ms?: number;
}
export interface LocationResult {
  name: string;
  state: Verdict;
  reason: string;
  checked_ms?: number;
  duration_ms?: number;
  certificate_days?: number;
  certificate_expiry_ms?: number;
}
export interface Monitor extends MonitorSettings {
  id: string;
  status: {
    state: Verdict | 'paused';
    reason: string;
    /** Only editors and admins receive it. */
    ping_path?: string;
    last_ping_ms?: number;
    /** The run of a cron schedule that is expected next. */
    due_ms?: number;
    locations: LocationResult[];
  };
}

const MONITORS = '/api/v1/belfry/monitors';
const pathOf = (id: string): string => `${MONITORS}/${encodeURIComponent(id)}`;

export const listMonitors = async (signal?: AbortSignal): Promise<Monitor[]> =>
  (await get<{ monitors: Monitor[] }>(MONITORS, signal)).monitors;
export const saveMonitor = async (body: MonitorSettings, id?: string): Promise<Monitor> =>
  (await ask<Monitor>(id ? pathOf(id) : MONITORS, { method: id ? 'PUT' : 'POST', body })).body;
export async function deleteMonitor(id: string): Promise<void> {
  await ask(pathOf(id), { method: 'DELETE' });
}
export const listResults = (
  id: string,
  r: Range,
  only: MonitorResult['result'] | '',
  limit: number,
  signal: AbortSignal,
): Promise<{ results: MonitorResult[]; truncated: boolean }> =>
  get(
    `${pathOf(id)}/results?start=${Math.floor(r.fromMs)}&end=${Math.ceil(r.toMs)}&result=${only}&limit=${limit}`,
    signal,
  );
