// The nodes of a cluster, as the node that is asked sees them.
import { ask, get } from './http.ts';
import type { ClusterNode as Node, ClusterNodes as Nodes, Shard, ShardStatus } from './types.ts';

export type { Node, Nodes, Shard, ShardStatus };

/** Needs admin access. */
export const getShards = (signal?: AbortSignal): Promise<ShardStatus> =>
  get<ShardStatus>('/api/v1/belfry/shards', signal);

const N = '/api/v1/belfry/nodes';
export const getNodes = (signal?: AbortSignal): Promise<Nodes> => get<Nodes>(N, signal);
export const lead = async (node: number): Promise<void> => {
  await ask(`${N}/${node}/lead`, { method: 'POST' });
};
export const removeNode = async (node: number): Promise<void> => {
  await ask(`${N}/${node}`, { method: 'DELETE' });
};
