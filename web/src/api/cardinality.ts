import { get, qs } from './http.ts';
import type {
  Minutes,
  MetricGrowth,
  LabelGrowth,
  SeriesExample,
  ReceiverGrowth,
  Cardinality,
} from './types.ts';

export type { Minutes, MetricGrowth, LabelGrowth, SeriesExample, ReceiverGrowth, Cardinality };

export const getCardinality = (limit: number, signal?: AbortSignal): Promise<Cardinality> =>
  get<Cardinality>('/api/v1/belfry/cardinality' + qs({ limit }), signal);
