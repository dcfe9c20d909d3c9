// Topics of the queue, their records and who reads them.
import { get, qs } from './http.ts';
import type {
  Responses,
  Partition,
  Topic,
  GroupOffset as Position,
  ConsumerGroup as Group,
  OpenTransaction,
  QueueRecord,
} from './types.ts';

export type { Partition, Topic, Position, Group, OpenTransaction, QueueRecord };

export interface Queue {
  topics: Topic[];
  groups: Group[];
  transactions: OpenTransaction[];
}

const ROOT = '/api/v1/belfry/queue/';

export const getTopicsAndGroups = async (signal?: AbortSignal) => {
  const [t, g] = await Promise.all([
    get<Responses['GET queue/topics']>(ROOT + 'topics', signal),
    get<Responses['GET queue/groups']>(ROOT + 'groups', signal),
  ]);
  return { ...t, ...g };
};

export const getQueue = async (signal?: AbortSignal): Promise<Queue> => {
  const [q, x] = await Promise.all([
    getTopicsAndGroups(signal),
    get<Responses['GET queue/transactions']>(ROOT + 'transactions', signal),
  ]);
  return { ...q, ...x };
};

export const getRecords = async (
  topic: string,
  limit: number,
  signal?: AbortSignal,
): Promise<QueueRecord[]> => {
  const path = `${ROOT}topics/${encodeURIComponent(topic)}/records${qs({ limit })}`;
  return (await get<Responses['GET queue/topics/:topic/records']>(path, signal)).records;
};
