// What a service's page asks of the metrics that Belfry makes of spans.
import { quote } from '../../lib/parse/promql.ts';

/** Spans that answer somebody: by them a service is judged, if it has any. */
const ANSWERS = 'span_kind=~"SPAN_KIND_SERVER|SPAN_KIND_CONSUMER"';
const CALLS = 'traces_spanmetrics_calls_total',
  DISTRIBUTION = 'traces_spanmetrics_latency_distribution',
  BUCKETS = 'traces_spanmetrics_latency_bucket',
  FAILED = 'status_code="STATUS_CODE_ERROR"';

export const selectorOf = (service: string, operation: string, answers: boolean): string =>
  [
    `service=${quote(service)}`,
    operation ? `span_name=${quote(operation)}` : answers ? ANSWERS : '',
  ]
    .filter(Boolean)
    .join(', ');

/** Samples come every ten seconds; a window has at least six. */
export const windowOf = (rangeMs: number): string =>
  `${Math.max(60, Math.ceil(rangeMs / 1000 / 120))}s`;

/** Corrections have no `span_name`, so an operation's charts count spans. */
const correction = (name: string, selector: string, window: string): string =>
  `(sum(rate(traces_spanmetrics_${name}_total{${selector}}[${window}])) or vector(0))`;

export const countQuery = (selector: string, window: string): string =>
  `(sum(rate(${CALLS}{${selector}}[${window}])) - ${correction('wrapper_calls', selector, window)})`;

/** A native histogram whose buckets are 1.1% wide. */
const distribution = (selector: string, window: string): string =>
  `sum(sum_over_time(${DISTRIBUTION}{${selector}}[${window}]))`;
const percentiles = (histogram: string): string =>
  `histogram_quantiles(${histogram}, "quantile", 0.5, 0.95, 0.99)`;

export const durationQuery = (selector: string, window: string): string =>
  percentiles(distribution(selector, window));

/** The same from the classic buckets, which double in width. Earlier releases wrote only these. */
export const coarseDurationQuery = (selector: string, window: string): string =>
  percentiles(`sum by (le) (rate(${BUCKETS}{${selector}}[${window}]))`);

export const p95Query = (selector: string, window: string): string =>
  `histogram_quantile(0.95, ${distribution(selector, window)})`;

export const errorQuery = (selector: string, window: string): string =>
  `((sum(rate(${CALLS}{${selector}, ${FAILED}}[${window}])) or vector(0)) + ${correction('late_errors', selector, window)} - ${correction('wrapper_errors', selector, window)}) / ${countQuery(selector, window)}`;

export const successQuery = (selector: string, window: string): string =>
  `1 - ${errorQuery(selector, window)}`;

/** A curve for each operation. */
export const operationsQuery = (service: string, window: string): string =>
  `sum by (span_name, span_kind) (rate(${CALLS}{service=${quote(service)}}[${window}]))`;
