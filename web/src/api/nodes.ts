// The nodes of a cluster, as the node that is asked sees them.
import { ask, get } from './http.ts';

export interface Node {
  node: number;
  name: string;
  address: string;
  role: 'leader' | 'follower' | 'learner' | 'joining';
  answers: boolean;
  // of a node that answers
  version?: string;
  start_ms?: number;
  disk_free_bytes?: number;
  disk_total_bytes?: number;
  /** Records of the log that it has not taken yet. */
  behind?: number;
  /** From the node that was asked; it has none to itself. */
  link?: { open: boolean; error: string; round_trip_ms: number; clock_ahead_ms: number } | null;
  if_lost: string;
}
export interface Nodes {
  /** Null: this server is alone. */
  cluster: string | null;
  self?: number;
  /** 0: nobody leads. */
  leader?: number;
  voters?: number;
  voters_there?: number;
  /** Only in sharded mode. */
  unavailable_shards?: number;
  nodes: Node[];
}

export interface Shard {
  shard: number | 'adopted';
  state: 'serving' | 'opening' | 'failed' | 'unassigned';
  node?: number;
  owner?: string;
  error?: string;
  lag_records?: number;
  checkpoint_age_ms?: number;
  stored_bytes?: number;
  cached_bytes?: number;
}
export interface ShardStatus {
  enabled: boolean;
  problems: string[];
  shards: Shard[];
  /** The data from before sharding. */
  adopted?: Omit<Shard, 'shard'>;
}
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
