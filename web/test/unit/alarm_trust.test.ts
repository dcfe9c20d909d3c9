// Suggested thresholds, their units, pending alarms, links and routing.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Alarm } from '../../src/lib/alarm_types.ts';
import { listRows } from '../../src/lib/alarm_words.ts';
import { defaultReceivers, defaultRouteYaml } from '../../src/lib/default_route.ts';
import { passes, withFilters } from '../../src/lib/filters.ts';
import { HOST_CHARTS, storedQuery } from '../../src/lib/host_shape.ts';
import { splitCondition } from '../../src/lib/parse/condition.ts';
import { unitFromQuery } from '../../src/lib/query_unit.ts';
import {
  alarmQueryOf,
  parseQuantity,
  quantityText,
  suggestThreshold,
  unreachableThreshold,
} from '../../src/lib/threshold.ts';
import { untilNow } from '../../src/lib/timespec.ts';
import { unitFromName, UNITS } from '../../src/lib/units.ts';
import { TEMPLATES } from '../../src/pages/alarms/draft.ts';
import { edited, emptyDraft } from '../../src/pages/alarms/draft.ts';
import { serviceQueries } from '../../src/pages/entity/queries.ts';
import { property } from './prop.ts';

const errorQuery = (matchers: string): string =>
    serviceQueries(
      {
        type: 'service',
        name: 'a',
        namespace: '',
        environment: '',
        selectors: { service_metrics: `{${matchers}}` },
      },
      { operation: '', inboundOnly: true, windowS: 300 },
    ).errors[0]!,
  successQuery = (matchers: string): string => `1 - ${errorQuery(matchers)}`,
  p95Query = (matchers: string): string =>
    `histogram_quantile(0.95, sum(rate(belfry_service_request_duration_seconds{${matchers}}[5m])))`;
const unitOf = (q: string) => unitFromQuery(q, unitFromName),
  suggested = (q: string, values: number[]): string => {
    const t = suggestThreshold(q, unitOf(q), values);
    return `${t.op} ${t.threshold}`;
  },
  warns = (expression: string): boolean => {
    const c = splitCondition(expression)!;
    return unreachableThreshold(c.query, unitOf(c.query), c) !== '';
  };

test('each kind of value has its own direction and threshold', () => {
  const service = 'service="free-cart"';
  for (const [q, values, expected] of [
    [errorQuery(service), [0, 0], '> 0.05'],
    [errorQuery(service), [], '> 0.05'],
    [successQuery(service), [1, 1], '< 0.99'],
    [p95Query(service), [0.1, 0.25], '> 0.3'],
    ['up{job="node"}', [1], '< 1'],
    ['probe_success', [], '< 1'],
    ['cache_hit_ratio', [0.93], '< 0.1'],
    ['cert_remaining_seconds', [60 * 86_400], '< 2592000'],
    ['node_filesystem_avail_bytes', [233e9, 240e9], '< 120000000000'],
    ['node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes', [0.6], '< 0.1'],
    [storedQuery('cpu'), [0.5, 1], '> 0.95'],
    [storedQuery('memory'), [5e9], '> 6000000000'],
    ['sum(rate(node_cpu_seconds_total{mode!="idle"}[5m]))', [2.5], '> 3'],
  ] as const)
    assert.equal(suggested(q, [...values]), expected, q);
});

test('an alarm on free disk space compares each file system with its own size', () => {
  const q = alarmQueryOf('node_filesystem_avail_bytes{instance="db"}');
  assert.equal(
    q,
    'node_filesystem_avail_bytes{instance="db"} / node_filesystem_size_bytes{instance="db"}',
  );
  assert.equal(suggested(q, [0.9, 0.5]), '< 0.1');
  assert.match(alarmQueryOf('node_filesystem_free_bytes'), /size_bytes$/);
  for (const other of ['node_filesystem_avail_bytes < 1e9', 'sum(node_filesystem_avail_bytes)', q])
    assert.equal(alarmQueryOf(other), other);
});

test('no suggestion and no template is unreachable', () => {
  const queries = [
    ...HOST_CHARTS.map((c) => storedQuery(c.id)),
    errorQuery('a="b"'),
    successQuery('a="b"'),
    'up',
  ];
  for (const q of queries)
    for (const values of [[], [0], [1], [0.3, 0.99]])
      assert.ok(!warns(`${q} ${suggested(q, values)}`), q);
  for (const t of TEMPLATES)
    if (t.draft.language === 'promql') assert.ok(!warns(t.draft.expression!), t.title);
});

test('an unreachable threshold gets a warning', () => {
  for (const e of [
    `${errorQuery('a="b"')} > 1`,
    `${successQuery('a="b"')} > 1.2`,
    'up > 1.2',
    'up < 0',
    'rate(a_total[5m]) < 0',
  ])
    assert.ok(warns(e), e);
  for (const e of [
    'sum(up) > 3',
    'up >= 1',
    'deriv(a[5m]) < 0',
    'rate(process_cpu_seconds_total[5m]) > 2',
  ])
    assert.ok(!warns(e), e);
});

test('a threshold is typed in the unit of the chart', () => {
  for (const [text, unit, value] of [
    ['200ms', 'seconds', 0.2],
    ['1.5 s', 'milliseconds', 1500],
    ['5m', 'seconds', 300],
    ['7 %', 'ratio', 0.07],
    ['5%', 'percent', 5],
    ['0.05', 'ratio', 0.05],
    ['2GiB', 'bytes', 2 ** 31],
    ['10 gb', 'bytes_si', 1e10],
    ['3k', 'count', 3000],
    ['5 MB/s', 'bytes_per_s', 5e6],
    ['200ms', 'ratio', null],
    ['5m', 'count', null],
    ['ms', 'seconds', null],
  ] as const)
    assert.equal(parseQuantity(text, unit), value, text);
  assert.deepEqual(
    [
      quantityText(0.05, 'ratio'),
      quantityText(0.2, 'seconds'),
      quantityText(12e10, 'bytes_si'),
      quantityText(90, 'seconds'),
    ],
    ['5 %', '200 ms', '120 GB', '90 s'],
  );
  property(500, (r) => {
    const unit = r.pick(UNITS),
      v = Number(`${r.int(2000) - 500}e${r.int(18) - 6}`);
    assert.equal(parseQuantity(quantityText(v, unit), unit), v, `${v} ${unit}`);
  });
});

test('a time range ends now at the latest', () => {
  assert.deepEqual(untilNow({ fromMs: 0, toMs: 5e5 }, 9e5), { fromMs: 0, toMs: 5e5 });
  assert.deepEqual(untilNow({ fromMs: 0, toMs: 2e6 }, 9e5), { fromMs: 0, toMs: 9e5 });
  assert.deepEqual(untilNow({ fromMs: 1e6, toMs: 2e6 }, 9e5), { fromMs: 8.4e5, toMs: 9e5 });
});

test('pending alarms are listed between the firing and the OK ones', () => {
  const alarms = [
    { state: 'OK' },
    { state: 'OK', pending: { since_ms: 1, until_ms: 2 } },
    { state: 'ALARM' },
  ] as Alarm[];
  assert.deepEqual(
    listRows(alarms, 'state', { ALARM: 1, UNDETERMINED: 0, OK: 9 }).flatMap((r) =>
      'head' in r ? [`${r.head} ${r.n}`] : [],
    ),
    ['FIRING 1', 'PENDING 1', 'OK 8'],
  );
});

test('the filter service= also finds what OpenTelemetry stores as job', () => {
  const filters = [{ name: 'service', value: 'front', not: false }];
  assert.equal(
    withFilters('sdk_total / spans_total', filters, (_, metric) => metric === 'sdk_total'),
    'sdk_total{job=~"(.*/)?(front)"} / spans_total{service="front"}',
  );
  assert.ok(passes({ job: 'shop/front' }, filters));
  assert.ok(!passes({ job: 'front', service: 'cart' }, filters));
});

test('"Send all alarms here" changes only a configuration that it wrote', () => {
  for (const names of [[], ['ops'], ['a: "b" #c', 'phone']])
    assert.deepEqual(defaultReceivers(defaultRouteYaml(names)), names);
  const unfiltered = defaultRouteYaml(['ops']).replace(
    /.*(severity="none"|"null"|^receivers:).*\n/gm,
    '',
  );
  assert.deepEqual(defaultReceivers(unfiltered), ['ops']);
  const released = unfiltered.replace(/ {2}group_(wait|interval): .*\n/g, '');
  assert.notEqual(released, defaultRouteYaml(['ops']));
  assert.deepEqual(defaultReceivers(released), ['ops']);
  assert.equal(defaultReceivers('route: {receiver: ops}'), null);
  assert.equal(defaultReceivers(defaultRouteYaml(['ops']) + 'inhibit_rules: []\n'), null);
});

test('a new TraceQL alarm is OK without matching spans, unless it watches for too few', () => {
  let d = edited(emptyDraft(), { language: 'promql' });
  for (const [expression, policy] of [
    ['{ status = error } | rate() by(name) >= 0.5', 'ok'],
    ['{} | rate() by(name) < 1', 'undetermined'],
    ['{} | avg_over_time(duration) > 1s', 'ok'],
    ['count(up == 0) > 2', 'ok'],
    ['absent(up) == 1', 'ok'],
    ['topk(3, x) > 90', 'ok'],
    ['bottomk(3, x) < 5', 'ok'],
    ['x > 1 < 10', 'ok'],
    ['sum(sum_over_time({"log.error"}[5m])) > 10', 'ok'],
    ['count(up == 1) < 2', 'undetermined'],
    ['rate(x{a="b"}[5m]) >= 1', 'undetermined'],
    ['up > 1', 'undetermined'],
  ]) {
    d = edited(d, { expression: expression! });
    assert.equal(d.no_data, policy, expression);
  }
  const logs = (expression: string) => edited(d, { language: 'logql', expression }).no_data;
  assert.equal(logs('sum(count_over_time({}[5m])) < 1'), 'alarm');
  assert.equal(logs('sum(count_over_time({}[5m])) > 1'), 'ok');
  assert.equal(logs('min_over_time({} | unwrap x [5m]) < 1'), 'ok');
  const chosen = edited(d, { no_data: 'keep' });
  assert.equal(edited(chosen, { expression: '{} | rate() > 1' }).no_data, 'keep');
});
