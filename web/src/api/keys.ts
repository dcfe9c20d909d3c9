import { ask, get } from './http.ts';
import type { Responses, KeyScope as Scope, ApiKey } from './types.ts';

export type { Scope, ApiKey };

export async function listKeys(signal?: AbortSignal): Promise<ApiKey[]> {
  const r = await get<Responses['GET keys']>('/api/v1/belfry/keys', signal);
  return r.keys;
}
export const createKey = async (
  name: string,
  scope: Scope,
  expiresMs?: number,
  permissions?: string[],
): Promise<Responses['POST keys']> =>
  (
    await ask<Responses['POST keys']>('/api/v1/belfry/keys', {
      method: 'POST',
      body: { name, scope, permissions, ...(expiresMs ? { expires_ms: expiresMs } : {}) },
    })
  ).body;
export const revokeKey = async (id: string): Promise<void> => {
  await ask('/api/v1/belfry/keys/' + encodeURIComponent(id), { method: 'DELETE' });
};
