import { ask, get, qs } from './http.ts';
import type { Responses, DashboardHead, StoredDashboard as Stored } from './types.ts';

export type { DashboardHead, Stored };

const PATH = '/api/v1/belfry/dashboards';
const one = (id: string): string => `${PATH}/${encodeURIComponent(id)}`;

/** A shared log view is stored as a dashboard without panels that has this tag. */
export const LOG_VIEW_TAG = 'belfry:log-view';
export const isLogView = (d: DashboardHead): boolean => d.tags.includes(LOG_VIEW_TAG);
/** Dashboards and log views. */
export const listStored = async (signal?: AbortSignal): Promise<DashboardHead[]> =>
  (await get<Responses['GET dashboards']>(PATH, signal)).dashboards;
export const listDashboards = async (signal?: AbortSignal): Promise<DashboardHead[]> =>
  (await listStored(signal)).filter((d) => !isLogView(d));
export const listLogViews = async (signal?: AbortSignal): Promise<DashboardHead[]> =>
  (await listStored(signal)).filter(isLogView);
export const getDashboard = (id: string, signal?: AbortSignal): Promise<Stored> =>
  get<Stored>(one(id), signal);
export const createDashboard = async (body: unknown, id?: string): Promise<DashboardHead> =>
  (await ask<DashboardHead>(PATH + qs({ id }), { method: 'POST', body })).body;
/** A 409 when `version` is not the newest any more. */
export const saveDashboard = async (
  id: string,
  version: number,
  body: unknown,
): Promise<DashboardHead> =>
  (await ask<DashboardHead>(one(id) + qs({ version }), { method: 'PUT', body })).body;
export const deleteDashboard = async (id: string): Promise<void> => {
  await ask(one(id), { method: 'DELETE' });
};
export const dashboardVersions = async (
  id: string,
  signal?: AbortSignal,
): Promise<DashboardHead[]> =>
  (await get<Responses['GET dashboards/:id/versions']>(one(id) + '/versions', signal)).versions;
export const dashboardVersion = (
  id: string,
  version: number,
  signal?: AbortSignal,
): Promise<Stored> => get<Stored>(`${one(id)}/versions/${version}`, signal);
