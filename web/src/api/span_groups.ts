// Spans put together: calls to databases, queues and whoever is not traced.
import type { Range } from '../lib/timespec.ts';
import { environment } from '../state/url.ts';
import { get, qs } from './http.ts';
import type { SpanGroup } from './types.ts';

export type { SpanGroup };

export type GroupKind = 'databases' | 'queues' | 'outside';
export interface SpanGroups {
  rows: SpanGroup[];
  more: boolean;
}

export const getSpanGroups = async (
  kind: GroupKind,
  range: Range,
  service: string,
  limit: number,
  signal?: AbortSignal,
): Promise<SpanGroups> => {
  const asked = qs({
    start: String(range.fromMs / 1000),
    end: String(range.toMs / 1000),
    service,
    environment: environment.value,
    limit,
  });
  const answer = await get<Record<GroupKind, SpanGroup[]> & { more: boolean }>(
    `/api/v1/belfry/traces/${kind}${asked}`,
    signal,
  );
  return { rows: answer[kind], more: answer.more };
};
