import { get, qs } from './http.ts';
import type { Responses, Metric, Metrics, LabelCount } from './types.ts';

export type { Metric, Metrics, LabelCount };

export const METRICS_LIMIT = 20_000;
export const getMetrics = (signal?: AbortSignal, limit = METRICS_LIMIT): Promise<Metrics> =>
  get<Metrics>('/api/v1/belfry/metrics' + qs({ limit }), signal);

export const getLabels = (
  match: string[],
  startMs: number,
  endMs: number,
  limit: number,
  signal?: AbortSignal,
): Promise<Responses['GET labels']> =>
  get(
    '/api/v1/belfry/labels' +
      qs({
        'match[]': match,
        start: (startMs / 1000).toFixed(3),
        end: (endMs / 1000).toFixed(3),
        limit,
      }),
    signal,
  );
