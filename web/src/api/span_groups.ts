// Spans put together: calls to databases, queues and whoever is not traced.
import type { Range } from '../lib/timespec.ts';
import { environment } from '../state/url.ts';
import { get, qs } from './http.ts';

export type GroupKind = 'databases' | 'queues' | 'outside';
/** The members between `service` and `count` are those of its kind. */
export interface SpanGroup {
  service: string;
  type?: string;
  message?: string;
  system?: string;
  database?: string;
  query?: string;
  queue?: string;
  does?: string;
  address?: string;
  count: number;
  errors: number;
  total_ms: number;
  p50_ms: number;
  p95_ms: number;
  p99_ms: number;
  max_ms: number;
  first_ms: number;
  last_ms: number;
  /** The last one. */
  trace: string;
  span: string;
  stacktrace?: string;
}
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
