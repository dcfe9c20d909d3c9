// Uptime monitors.
import type { Range } from '../lib/timespec.ts';
import { ask, get } from './http.ts';
import type {
  Responses,
  MonitorType,
  MonitorVerdict as Verdict,
  MonitorSettings,
  MonitorResult,
  LocationResult,
  UptimeMonitor as Monitor,
} from './types.ts';

export type { MonitorType, Verdict, MonitorSettings, MonitorResult, LocationResult, Monitor };

const MONITORS = '/api/v1/belfry/monitors';
const pathOf = (id: string): string => `${MONITORS}/${encodeURIComponent(id)}`;

export const listMonitors = async (signal?: AbortSignal): Promise<Monitor[]> =>
  (await get<Responses['GET monitors']>(MONITORS, signal)).monitors;
export const saveMonitor = async (body: MonitorSettings, id?: string): Promise<Monitor> =>
  (await ask<Monitor>(id ? pathOf(id) : MONITORS, { method: id ? 'PUT' : 'POST', body })).body;
export const backtestMonitor = async (body: MonitorSettings, signal: AbortSignal) =>
  (
    await ask<Responses['POST monitors/backtest']>(`${MONITORS}/backtest`, {
      method: 'POST',
      body,
      signal,
    })
  ).body;
export const testMonitor = async (body: MonitorSettings, signal: AbortSignal) =>
  (await ask<LocationResult>(`${MONITORS}/test`, { method: 'POST', body, signal })).body;
export async function deleteMonitor(id: string): Promise<void> {
  await ask(pathOf(id), { method: 'DELETE' });
}
export const listResults = (
  id: string,
  r: Range,
  only: MonitorResult['result'] | '',
  limit: number,
  signal: AbortSignal,
): Promise<Responses['GET monitors/:id/results']> =>
  get(
    `${pathOf(id)}/results?start=${Math.floor(r.fromMs)}&end=${Math.ceil(r.toMs)}&result=${only}&limit=${limit}`,
    signal,
  );
