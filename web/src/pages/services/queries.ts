// What a service's page asks of the metrics that Belfry makes of spans.
import { quote } from '../../lib/parse/promql.ts';

/** Spans that answer somebody: by them a service is judged, if it has any. */
const ANSWERS = 'span_kind=~"SPAN_KIND_SERVER|SPAN_KIND_CONSUMER"';
const CALLS = 'traces_spanmetrics_calls_total',
  LATENCY = 'traces_spanmetrics_latency_bucket',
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

export const countQuery = (selector: string, window: string): string =>
  `sum(rate(${CALLS}{${selector}}[${window}]))`;

export const durationQuery = (selector: string, window: string): string =>
  `histogram_quantiles(sum by (le) (rate(${LATENCY}{${selector}}[${window}])), "quantile", 0.5, 0.95, 0.99)`;

export const p95Query = (selector: string, window: string): string =>
  `histogram_quantile(0.95, sum by (le) (rate(${LATENCY}{${selector}}[${window}])))`;

export const errorQuery = (selector: string, window: string): string =>
  `(sum(rate(${CALLS}{${selector}, ${FAILED}}[${window}])) or vector(0)) / sum(rate(${CALLS}{${selector}}[${window}]))`;

export const successQuery = (selector: string, window: string): string =>
  `1 - ${errorQuery(selector, window)}`;

/** A curve for each operation. */
export const operationsQuery = (service: string, window: string): string =>
  `sum by (span_name, span_kind) (rate(${CALLS}{service=${quote(service)}}[${window}]))`;
