// Scheduled PxL scripts, their presets and their export destinations.
import { ask, get } from './http.ts';
import type {
  Backtest,
  Responses,
  ScheduleSettings,
  ScheduleRun,
  Schedule,
  SchedulePreset as Preset,
  ExportDestination as Destination,
} from './types.ts';

export type { ScheduleSettings, ScheduleRun, Schedule, Preset, Destination };

const SCHEDULES = '/api/v1/pxl/schedules',
  DESTINATIONS = '/api/v1/pxl/destinations';
const below = (path: string, id: string): string => `${path}/${encodeURIComponent(id)}`;

export const listSchedules = async (signal?: AbortSignal): Promise<Schedule[]> =>
  (await get<Responses['GET /api/v1/pxl/schedules']>(SCHEDULES, signal)).schedules;
export const getSchedule = (id: string, signal?: AbortSignal): Promise<Schedule> =>
  get(below(SCHEDULES, id), signal);
export async function saveSchedule(body: ScheduleSettings, id?: string): Promise<Schedule> {
  const path = id ? below(SCHEDULES, id) : SCHEDULES;
  return (await ask<Schedule>(path, { method: id ? 'PUT' : 'POST', body })).body;
}
export const backtestSchedule = async (body: Partial<ScheduleSettings>, signal: AbortSignal) =>
  (await ask<Backtest>(`${SCHEDULES}/backtest`, { method: 'POST', body, signal })).body;
export async function deleteSchedule(id: string): Promise<void> {
  await ask(below(SCHEDULES, id), { method: 'DELETE' });
}
export const listPresets = async (signal?: AbortSignal): Promise<Preset[]> =>
  (await get<Responses['GET /api/v1/pxl/presets']>('/api/v1/pxl/presets', signal)).presets;

export const listDestinations = async (signal?: AbortSignal): Promise<Destination[]> =>
  (await get<Responses['GET /api/v1/pxl/destinations']>(DESTINATIONS, signal)).destinations;
/** Without `headers`, the stored headers are kept. */
export async function saveDestination(
  name: string,
  url: string,
  headers?: Record<string, string>,
): Promise<void> {
  await ask(below(DESTINATIONS, name), { method: 'PUT', body: { url, headers } });
}
export async function deleteDestination(name: string): Promise<void> {
  await ask(below(DESTINATIONS, name), { method: 'DELETE' });
}
