// PromQL for the requests of a service or dependency. Pure.
import type { EntityRef } from '../../lib/entity.ts';
import { escapeRegex, quote } from '../../lib/parse/promql.ts';

/** For each chart, the preferred query and then those for older data. */
export type RequestQueries = Record<'rate' | 'errors' | 'latency', string[]>;

const REQUESTS = 'belfry_service_requests_total',
  SPANS = 'traces_spanmetrics',
  GRAPH = 'traces_service_graph_request',
  INBOUND = 'span_kind=~"SPAN_KIND_SERVER|SPAN_KIND_CONSUMER"';

export const servesRequests = (e: EntityRef): boolean =>
  e.type === 'service' || e.type === 'dependency';

/** Samples come every ten seconds; a window has at least six. */
export const windowSeconds = (rangeMs: number): number =>
  Math.max(60, Math.ceil(rangeMs / 1000 / 120));

const QUANTILES = '0.5, 0.95, 0.99';
/** One alarm instead of one for each percentile. */
export const onlyP95 = (latency: string): string => latency.replace(`${QUANTILES})`, '0.95)');
const percentiles = (histogram: string): string =>
  `histogram_quantiles(${histogram}, "quantile", ${QUANTILES})`;
const orMissing = (value: string): string => quote(value && `${escapeRegex(value)}|`);

/** Span metrics that were stored before the service metrics existed have no namespace or environment. */
export const spanMatchers = (e: EntityRef, operation: string, inboundOnly: boolean): string =>
  [
    `service=${quote(e.name)}`,
    `service_namespace=~${orMissing(e.namespace)}`,
    `environment=~${orMissing(e.environment)}`,
    operation ? `span_name=${quote(operation)}` : inboundOnly && INBOUND,
  ]
    .filter(Boolean)
    .join(', ');

/** Span metrics cover older data, and operations that are not requests. Their corrections have no `span_name`. */
function spanQueries(matchers: string, windowS: number): RequestQueries {
  const rate = (name: string, more = ''): string =>
      `sum(rate(${SPANS}_${name}_total{${matchers}${more}}[${windowS}s]))`,
    orZero = (name: string, more = ''): string => `(${rate(name, more)} or vector(0))`,
    requests = `(${rate('calls')} - ${orZero('wrapper_calls')})`;
  return {
    rate: [requests],
    errors: [
      `(${orZero('calls', ', status_code="STATUS_CODE_ERROR"')} + ${orZero('late_errors')} - ${orZero('wrapper_errors')}) / ${requests}`,
    ],
    latency: [
      percentiles(`sum(sum_over_time(${SPANS}_latency_distribution{${matchers}}[${windowS}s]))`),
      percentiles(`sum by (le) (rate(${SPANS}_latency_bucket{${matchers}}[${windowS}s]))`),
    ],
  };
}

export function serviceQueries(
  e: EntityRef & { selectors: { service_metrics: string } },
  { operation, inboundOnly, windowS }: { operation: string; inboundOnly: boolean; windowS: number },
): RequestQueries {
  const matchers =
      e.selectors.service_metrics.slice(1, -1) + (operation && `, operation=${quote(operation)}`),
    rate = (name: string, more = ''): string =>
      `sum(rate(${name}{${matchers}${more}}[${windowS}s]))`,
    rollup = operation || windowS < 300 ? '' : windowS < 3600 ? '1m' : '15m',
    spans = spanQueries(spanMatchers(e, operation, inboundOnly), windowS),
    // While a service of this name reports without a namespace or environment, the unlabeled spans are its own.
    namesakes = [e.namespace && 'service_namespace', e.environment && 'environment']
      .filter(Boolean)
      .map((label) => ` unless on () ${REQUESTS}{service=${quote(e.name)}, ${label}=""}`)
      .join(''),
    older = (queries: string[]): string[] => queries.map((q) => q + namesakes);
  return {
    rate: [rate(REQUESTS), ...older(spans.rate)],
    errors: [
      `${rate(REQUESTS, ', outcome="error"')} / (${rate(REQUESTS, ', outcome!="unknown"')} >= ${rate(REQUESTS, '')} / 2)`,
      ...older(spans.errors),
    ],
    latency: [
      percentiles(
        rollup
          ? `sum(sum_over_time(belfry_service_latency_${rollup}_distribution{${matchers}}[${windowS}s]))`
          : rate('belfry_service_request_duration_seconds'),
      ),
      ...older(spans.latency),
    ],
  };
}

export const statusClassQuery = (
  e: { selectors: { service_metrics: string } },
  operation: string,
  windowS: number,
): string =>
  `sum by (status_class) (rate(belfry_service_http_responses_total{${e.selectors.service_metrics.slice(1, -1)}${operation && `, operation=${quote(operation)}`}}[${windowS}s]))`;

/** A dependency sends no spans, so its callers measure it. Without an environment, all callers count. */
export function dependencyQueries(
  e: EntityRef & { aliases: string[] },
  windowS: number,
): RequestQueries {
  const matchers = `server=~${quote([e.name, ...e.aliases].map((name) => `${escapeRegex(name)}(:[0-9]+)?`).join('|'))}, client_environment=~${e.environment ? orMissing(e.environment) : '".*"'}`,
    rate = (name: string): string => `(rate(${GRAPH}_${name}{${matchers}}[${windowS}s]))`;
  return {
    rate: [`sum${rate('total')}`],
    errors: [`(sum${rate('failed_total')} or vector(0)) / sum${rate('total')}`],
    latency: [
      percentiles(
        `sum(sum_over_time(${GRAPH}_server_seconds_distribution{${matchers}}[${windowS}s]))`,
      ),
      percentiles(`sum by (le) ${rate('client_seconds_bucket')}`),
    ],
  };
}

/** A curve for each operation, including client and internal ones. */
export const operationsQuery = (e: EntityRef, window: string, operation = ''): string =>
  `sum by (span_name, span_kind) (rate(${SPANS}_calls_total{${spanMatchers(e, operation, false)}}[${window}]))`;
