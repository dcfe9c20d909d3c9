// Searching a topic, resetting a group's offsets, and the queries behind a topic's charts.
import { ask, get, qs } from '../../api/http.ts';
import type { QueueRecord, Topic } from '../../api/queue.ts';
import type { Responses } from '../../api/types.ts';

const ROOT = '/api/v1/belfry/queue/';

/** The first `limit` matches, partition by partition. The server examines a bounded amount per request. */
export async function searchRecords(
  topic: Topic,
  search: string,
  limit: number,
  signal: AbortSignal,
): Promise<QueueRecord[]> {
  const found: QueueRecord[] = [];
  for (const [partition, p] of topic.partitions.entries()) {
    for (let offset = p.begin; offset < p.committed_end && found.length < limit;) {
      const query = qs({ search, partition, offset, limit: limit - found.length }),
        page = await get<Responses['GET queue/topics/:topic/records']>(
          `${ROOT}topics/${encodeURIComponent(topic.name)}/records${query}`,
          signal,
        ),
        next = page.next[partition] ?? offset;
      found.push(...page.records);
      if (next <= offset) break;
      offset = next;
    }
  }
  return found;
}

export type ResetTarget = { to: string } | { time_ms: number };

export async function resetOffsets(
  group: string,
  topic: string,
  target: ResetTarget,
): Promise<void> {
  await ask(`${ROOT}groups/${encodeURIComponent(group)}/reset`, {
    method: 'POST',
    body: { topic, ...target },
  });
}

export const lagQuery = (topic: string): string =>
  `sum by (consumergroup, topic) (kafka_consumergroup_lag{topic="${topic}"})`;
export const throughputQuery = (topic: string): string =>
  `sum by (topic) (rate(kafka_topic_partition_current_offset{topic="${topic}"}[1m]))`;
