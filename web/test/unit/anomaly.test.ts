import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isResultOf, newMonitor, unusedName } from '../../src/pages/alarms/anomaly_settings.ts';

test('an anomaly alarm ignores a drop only for errors and latency', () => {
  for (const [query, tail] of [
    ['sum(rate(requests_total{outcome="error"}[5m]))', 'right'],
    ['histogram_quantile(0.95, rate(request_duration_seconds_bucket[5m]))', 'right'],
    ['rate(request_duration_seconds_count[5m])', 'two'],
    ['1 - rate(errors_total[5m]) / rate(requests_total[5m])', 'two'],
    ['queue_size{service="latency-error-reporter"}', 'two'],
    ['{ duration > 1ms } | rate()', 'two'],
    ['{ status != error } | rate()', 'two'],
    ['sum(count_over_time({app="a"} != "error" [5m]))', 'two'],
  ] as const)
    assert.equal(newMonitor('m', { query }).tail, tail, query);
});

test('an anomaly alarm finds its series despite the labels that its monitor replaces', () => {
  const monitor = { name: 'm', query: 'x', labels: { team: 'ops' } },
    series = { __name__: 'x', monitor: 'website', team: 'web', region: 'eu' },
    alarm = { monitor: 'm', exported_monitor: 'website', team: 'ops', region: 'eu' };
  assert.ok(isResultOf(series, alarm, monitor));
  assert.ok(!isResultOf(series, { ...alarm, region: 'us' }, monitor));
});

test('an anomaly alarm on a counter watches its rate', () => {
  const watched = (query: string) => newMonitor('m', { query }).query;
  assert.equal(watched('orders_total{shop="a"}'), 'rate(orders_total{shop="a"}[5m])');
  assert.equal(watched('a_total{} / b_total{}'), 'a_total{} / b_total{}');
});

test('a suggested name is not taken', () => {
  assert.equal(unusedName('CPU', ['CPU', 'CPU (2)']), 'CPU (3)');
});
