import { ask, get } from './http.ts';
import type { Responses, ResourceMetadata } from './types.ts';

/** `name` may also be the resource's ID. */
export interface ResourceRef {
  kind: string;
  name: string;
}

const RESOURCES = '/api/v1/belfry/resources';
const pathOf = (r: ResourceRef): string => `${RESOURCES}/${r.kind}/${encodeURIComponent(r.name)}`;

export const getMetadata = async (r: ResourceRef, signal: AbortSignal): Promise<ResourceMetadata> =>
  (await get<Responses['GET resources/:kind/*name']>(pathOf(r), signal)).metadata;
/** The IDs of the resources that files own. */
export const getOwnedIds = async (kind: string, signal: AbortSignal): Promise<string[]> =>
  (await get<{ metadata: ResourceMetadata[] }>(`${RESOURCES}/${kind}`, signal)).metadata
    .filter((m) => m.owner)
    .map((m) => m.id);
export const getYaml = async (r: ResourceRef): Promise<string> =>
  (await ask<string>(`${pathOf(r)}?format=yaml`, { plain: true })).body;
export const releaseResource = (r: ResourceRef): Promise<unknown> =>
  ask(`${RESOURCES}/release`, { method: 'POST', body: { kind: r.kind, name: r.name } });
