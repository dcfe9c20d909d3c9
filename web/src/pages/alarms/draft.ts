// A definition while it is written, and what it may begin with. Pure.
import type { Definition, Draft, Indicator } from '../../api/definitions.ts';
import { displayName } from '../../lib/entity.ts';
import { asksNumbers } from '../../lib/traceql.ts';

export const emptyDraft = (): Draft => ({
  name: '',
  description: '',
  language: 'monasca',
  expression: '',
  severity: 'MEDIUM',
  match_by: [],
  alarm_actions: [],
  ok_actions: [],
  undetermined_actions: [],
  actions_enabled: true,
  interval_ms: 60_000,
  for_ms: 0,
  keep_firing_for_ms: 0,
  no_data: 'undetermined',
  labels: {},
  annotations: {},
});
export function draftOf(d: Definition): Draft {
  const {
    id: _id,
    created_ms: _c,
    updated_ms: _u,
    alarms: _a,
    parts: _p,
    ready_made: _r,
    last_error: _e,
    condition: _w,
    ...draft
  } = d;
  return draft;
}

export type Scope = NonNullable<Draft['entity']>;
export const ANY_ENTITY: Scope = { name: '', namespace: '', environment: '' };
export const NO_INDICATOR = { indicator: undefined, entity: undefined, threshold: undefined };
export const scopeName = (type: Indicator['entity_type'], s: Scope): string =>
  displayName({ ...s, type, name: s.name || `any ${type}` });
export const fromIndicator = (i: Indicator, entity: Scope): Partial<Draft> => ({
  language: 'promql',
  expression: '',
  match_by: [],
  indicator: i.key,
  entity,
  threshold: i.threshold,
  for_ms: i.for_ms,
  no_data: i.no_data,
});

/** Without matching logs or spans an alarm is OK, unless it watches for too few. The same holds for PromQL that filters. */
export function defaultNoData(d: Draft): Draft['no_data'] {
  // Like absent(), log.error and log.warn have no samples while all is well.
  const text = d.expression.replace(/\{"log\./, 'absent{"').replace(/".*?"|\{.*?\}|= *bool/g, ''),
    zeroFires = /(<=?\s*[\d.]+\w*|==\s*0)\s*$/.test(text);
  if (d.language === 'logql') return zeroFires && !/unwrap|\)\s*\//.test(text) ? 'alarm' : 'ok';
  if (/^(top|bottom)k\b|>=? *[\d.]+ *</.test(text)) return 'ok';
  return !zeroFires && (asksNumbers(d.expression) || /absent|unless|[<>=].*\).*[<>=]/.test(text))
    ? 'ok'
    : 'undetermined';
}
/** Changes a new definition. Its `no_data` follows the expression while it has the default value. */
export const edited = (d: Draft, change: Partial<Draft>): Draft => ({
  ...d,
  ...(!d.indicator &&
    d.no_data === defaultNoData(d) && { no_data: defaultNoData({ ...d, ...change }) }),
  ...change,
});

/** Why it cannot be saved yet; '' when it can. */
export function missing(d: Draft): string {
  if (!d.name.trim()) return 'A name is required.';
  if (!d.indicator && !d.expression.trim()) return 'A condition is required.';
  if (d.language !== 'monasca' && d.interval_ms < 1000)
    return 'The interval must be at least one second.';
  return '';
}

export interface Template {
  title: string;
  why: string;
  needs: string;
  draft: Partial<Draft>;
}
const promql = (
  title: string,
  why: string,
  needs: string,
  expression: string,
  more: Partial<Draft> = {},
): Template => ({
  title,
  why,
  needs,
  draft: {
    name: title,
    description: why,
    language: 'promql',
    expression,
    for_ms: 300_000,
    severity: 'MEDIUM',
    ...more,
  },
});
/** For applications that send HTTP metrics but no spans. */
export const TEMPLATES: readonly Template[] = [
  promql(
    'High error rate',
    'More than 5 % of requests fail',
    'http_requests_total',
    '100 * sum by (job) (rate(http_requests_total{code=~"5.."}[5m])) / sum by (job) (rate(http_requests_total[5m])) > 5',
    { severity: 'CRITICAL' },
  ),
  promql(
    'High error rate',
    'More than 5 % of requests fail',
    'http_server_request_duration_seconds',
    '100 * sum by (job) (rate(http_server_request_duration_seconds_count{http_response_status_code=~"5.."}[5m])) / sum by (job) (rate(http_server_request_duration_seconds_count[5m])) > 5',
    { severity: 'CRITICAL' },
  ),
  // OpenTelemetry's name and that of Prometheus' client libraries; the one that is stored is offered
  ...['http_server_request_duration_seconds', 'http_request_duration_seconds'].map((metric) =>
    promql(
      'High latency',
      'p95 latency above 500 ms',
      metric,
      `histogram_quantile(0.95, sum by (le, job) (rate(${metric}_bucket[5m]))) > 0.5`,
      { severity: 'HIGH' },
    ),
  ),
];
