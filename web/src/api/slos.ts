// Service level objectives and their error budgets.
import { ask, get, qs } from './http.ts';
import type { Responses, Slo, SloBudget, SloSettings } from './types.ts';

export type { Slo, SloBudget, SloSettings };

const B = '/api/v1/belfry';
const resource = (name: string): string => `${B}/resources/slo/${encodeURIComponent(name)}`;

export const listSlos = async (s?: AbortSignal): Promise<Slo[]> =>
  (await get<Responses['GET slos']>(`${B}/slos`, s)).slos;
export const getSloBudget = (name: string, s?: AbortSignal): Promise<SloBudget> =>
  get(`${B}/slos/${encodeURIComponent(name)}/budget`, s);
/** Revision 0 only creates. */
export const saveSlo = (name: string, settings: SloSettings, revision: number): Promise<unknown> =>
  ask(resource(name) + qs({ revision: String(revision) }), { method: 'PUT', body: settings });
export const deleteSlo = (name: string): Promise<unknown> =>
  ask(resource(name), { method: 'DELETE' });
