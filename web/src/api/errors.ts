// Error tracking: exceptions, grouped by service, type and stack.
import { filterQuery, type EntityFilter, type Period } from './events.ts';
import { ask, get } from './http.ts';
import type { ErrorDetail, ErrorList, ErrorStatus } from './types.ts';

export type { ErrorGroup, ErrorList, ErrorStatus } from './types.ts';

const BASE = '/api/v1/belfry/errors';
const pathOf = (id: string): string => `${BASE}/${encodeURIComponent(id)}`;

export const listErrors = (
  filter: EntityFilter,
  period: Period,
  signal?: AbortSignal,
): Promise<ErrorList> => get(BASE + filterQuery(filter, period), signal);

export const getError = (id: string, period: Period, signal?: AbortSignal): Promise<ErrorDetail> =>
  get(pathOf(id) + filterQuery({}, period), signal);

export const deleteError = (id: string): Promise<unknown> => ask(pathOf(id), { method: 'DELETE' });

export const setErrorStatus = (id: string, status: ErrorStatus): Promise<unknown> =>
  ask(`${pathOf(id)}/status`, { method: 'PUT', body: { status } });
