// Error tracking: exceptions, grouped by service, type and stack.
import type { EntityRef } from '../lib/entity.ts';
import { filterQuery, type EntityFilter, type Period } from './events.ts';
import { ask, get } from './http.ts';

export type ErrorStatus = 'unresolved' | 'resolved' | 'ignored';

export interface ErrorGroup {
  id: string;
  entity: EntityRef;
  type: string;
  message: string;
  /** The innermost frame of the application: "price (shop.py)". */
  location: string;
  status: ErrorStatus;
  first_seen_ms: number;
  last_seen_ms: number;
  /** When it occurred again after it was resolved, or 0. */
  returned_ms: number;
  /** In the order of their first occurrence. */
  versions: string[];
  /** The next four describe the requested period. */
  count: number;
  trend: number[];
  trace_id: string;
  span_id: string;
}
export interface ErrorList {
  /** The most frequent first. */
  groups: ErrorGroup[];
  truncated: boolean;
  /** Occurrences that exceeded the limit of groups. */
  ungrouped: number;
}

const BASE = '/api/v1/belfry/errors';
const pathOf = (id: string): string => `${BASE}/${encodeURIComponent(id)}`;

export const listErrors = (
  filter: EntityFilter,
  period: Period,
  signal?: AbortSignal,
): Promise<ErrorList> => get(BASE + filterQuery(filter, period), signal);

export const getError = (
  id: string,
  period: Period,
  signal?: AbortSignal,
): Promise<ErrorGroup & { stacktrace: string }> =>
  get(pathOf(id) + filterQuery({}, period), signal);

export const setErrorStatus = (id: string, status: ErrorStatus): Promise<unknown> =>
  ask(`${pathOf(id)}/status`, { method: 'PUT', body: { status } });
