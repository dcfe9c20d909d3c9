// The range query of each language that returns time series.
import { lineCurves } from './logs.ts';
import { queryRange } from './prom.ts';
import { traceCurves } from './traceql.ts';

export type QueryLanguage = 'promql' | 'traceql' | 'logql';
export const RANGE_QUERY: Record<QueryLanguage, typeof queryRange> = {
  promql: queryRange,
  traceql: traceCurves,
  logql: lineCurves,
};
