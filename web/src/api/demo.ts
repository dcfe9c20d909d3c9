import { ask, get } from './http.ts';
import type { Demo } from './types.ts';

export type { Demo };

export const getDemo = (signal?: AbortSignal): Promise<Demo> =>
  get<Demo>('/api/v1/belfry/demo', signal);
export const startDemo = async (): Promise<void> => {
  await ask('/api/v1/belfry/demo', { method: 'POST', body: {} });
};
export const removeDemo = async (): Promise<void> => {
  await ask('/api/v1/belfry/demo', { method: 'DELETE' });
};
