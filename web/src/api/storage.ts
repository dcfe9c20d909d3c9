import { ask, get, qs } from './http.ts';
import type { StorageReport } from './types.ts';

const PATH = '/api/v1/belfry/storage';

/** As typed, such as 30d and 20GB. A missing field keeps its value. */
export type StorageLimits = { retention?: string; retention_bytes?: string };

export const getStorage = (signal?: AbortSignal) => get<StorageReport>(PATH, signal);
export const previewStorage = (limits: StorageLimits) =>
  get<StorageReport>(`${PATH}/preview${qs(limits)}`);
export const saveStorage = (limits: StorageLimits, confirm: boolean) =>
  ask<StorageReport>(PATH, { method: 'PUT', body: { ...limits, confirm } });
