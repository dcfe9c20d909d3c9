// A heatmap shows a distribution, so its alarm evaluates the 95th percentile. Pure.
import { withoutComments } from './highlight.ts';

export const p95OfSpans = (search: string): string =>
  `${withoutComments(search, 'traceql').trim() || '{}'} | quantile_over_time(duration, 0.95)`;

/** For PromQL that returns buckets or native histograms. The line break ends a trailing comment. */
export const p95OfHistogram = (query: string): string =>
  `histogram_quantile(0.95, ${query}${query.includes('#') ? '\n' : ''})`;
