import { ask, get } from './http.ts';
import type { KeyScope as Scope, ApiKey } from './types.ts';

export type { Scope, ApiKey };

export async function listKeys(signal?: AbortSignal): Promise<ApiKey[]> {
  const r = await get<{ keys: ApiKey[] } | ApiKey[]>('/api/v1/belfry/keys', signal);
  return Array.isArray(r) ? r : r.keys;
}
export const createKey = async (
  name: string,
  scope: Scope,
  expiresMs?: number,
  permissions?: string[],
): Promise<{ id: string; key: string }> =>
  (
    await ask<{ id: string; key: string }>('/api/v1/belfry/keys', {
      method: 'POST',
      body: { name, scope, permissions, ...(expiresMs ? { expires_ms: expiresMs } : {}) },
    })
  ).body;
export const revokeKey = async (id: string): Promise<void> => {
  await ask('/api/v1/belfry/keys/' + encodeURIComponent(id), { method: 'DELETE' });
};
