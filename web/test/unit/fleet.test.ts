import { test } from 'node:test';
import assert from 'node:assert/strict';
import type { Agent } from '../../src/api/agents.ts';
import type { Schedule } from '../../src/api/schedules.ts';
import type { MonitorSettings } from '../../src/api/uptime.ts';
import { mergeEntities, partialText } from '../../src/lib/pxl/fleet.ts';
import type { Table } from '../../src/lib/pxl/table.ts';
import { byUrgency, probeSummary, summary } from '../../src/pages/agents/health.ts';
import { advice, lagMs, scheduledScript, stateOf } from '../../src/widgets/schedule_settings.ts';
import {
  availabilityText,
  bucketMs,
  durationQuery,
  stretchesOf,
} from '../../src/pages/uptime/history.ts';
import { cronExample, draftOf, settingsOf } from '../../src/widgets/uptime_settings.ts';

const agent = (name: string, more: Partial<Agent> = {}): Agent =>
  ({ name, state: 'healthy', outdated: false, problem: '', probes: [], ...more }) as Agent;

test('agents that need attention come first, and the rest in natural order', () => {
  const agents = [
    agent('web-10'),
    agent('web-9'),
    agent('old', { outdated: true }),
    agent('stuck', { problem: '503' }),
    agent('unreachable', { state: 'silent', problem: '503', outdated: true }),
  ];
  assert.deepEqual(
    byUrgency(agents).map((a) => a.name),
    ['unreachable', 'stuck', 'old', 'web-9', 'web-10'],
  );
  assert.equal(summary(agents), '5 agents, 1 silent, 1 failing, 2 outdated');
  assert.equal(summary([agent('a')]), '1 agent');
});
test('probes are counted only where there are any', () => {
  const probes = [true, false].map((active) => ({ name: 'p', active, reason: '' }));
  assert.equal(probeSummary(agent('a', { probes })), '1 of 2 active');
  assert.equal(probeSummary(agent('a')), '');
});

test('a monitor name cannot end its PromQL string', () => {
  assert.equal(
    durationQuery('a"} or up{b="\\'),
    'belfry_monitor_duration_seconds{monitor="a\\"} or up{b=\\"\\\\"}',
  );
});
test('availability is never rounded up', () => {
  assert.deepEqual(
    [1, 0.9999999999999, 0.99999, 0.9583, 0.57, 0].map((r) => availabilityText(r).slice(0, -2)),
    ['100', '99.99', '99.99', '95.83', '57.00', '0.00'],
  );
});
test('a bucket holds at least two samples, and a range at most 96 buckets', () => {
  assert.equal(bucketMs(60_000), 30_000);
  assert.equal(bucketMs(86_400_000), 900_000);
  assert.ok(100_000_000 / bucketMs(100_000_000) <= 96);
});
test('history joins equal buckets, marks partial outages and leaves gaps empty', () => {
  const points: [number, string][] = [
    [30, '1'],
    [60, '1'],
    [90, '0.5'],
    [120, '0'],
    [150, 'NaN'],
    [180, '0'],
  ];
  assert.deepEqual(
    stretchesOf(points, 30_000, { fromMs: 10_000, toMs: 170_000 }).map((s) => [
      s.fromMs / 1000,
      s.toMs / 1000,
      s.state,
      s.why,
    ]),
    [
      [10, 60, 'ok', 'up'],
      [60, 90, 'alarm', '50.00\u2009% available'],
      [90, 120, 'alarm', 'down'],
      [150, 170, 'alarm', 'down'],
    ],
  );
});
test('editing a monitor keeps its settings, and another type drops those that do not apply', () => {
  const common = { name: 'shop', enabled: false, interval_ms: 5000 },
    check = { ...common, target: 'shop:443', timeout_ms: 900, locations: ['edge-1'] },
    http: MonitorSettings = {
      ...check,
      type: 'http',
      keyword: 'ok',
      verify_tls: false,
      follow_redirects: false,
    },
    all: MonitorSettings[] = [
      http,
      { ...http, retries: 0, accepted_statuses: ['200-299', '401'], bearer_token: '***' },
      { ...http, username: 'u', password: '***', headers: { A: '***' }, retry_interval_ms: 2000 },
      { ...common, type: 'heartbeat', schedule: '0 3 * * *', time_zone: 'Asia/Tokyo' },
      { ...check, type: 'certificate', certificate_days: 0, verify_tls: false },
      { ...common, type: 'heartbeat', grace_ms: 2000 },
    ];
  for (const m of all) assert.deepEqual(settingsOf(draftOf(m)), m);
  assert.deepEqual(settingsOf({ ...draftOf(http), type: 'tcp' }), { ...check, type: 'tcp' });
  assert.deepEqual(settingsOf({ ...draftOf(http), type: 'heartbeat' }), {
    ...common,
    type: 'heartbeat',
    interval_ms: 86_400_000,
  });
});
test('the default name of a monitor has no credentials', () => {
  const name = (target: string): string => settingsOf({ ...draftOf(null), target }).name;
  assert.equal(name(' https://me:secret@example.org/health?token=1 '), 'example.org/health');
  assert.equal(name('me:secret@example.org/'), 'example.org');
  assert.equal(name('db:5432'), 'db:5432');
});
test('the cron example runs at least once per period', () => {
  const schedule = (minutes: number): string =>
    cronExample('u', minutes * 60_000).split(' /path')[0]!;
  assert.deepEqual([0.5, 5, 90, 360, 1440, 20_000].map(schedule), [
    '* * * * *',
    '*/5 * * * *',
    '0 * * * *',
    '0 */6 * * *',
    '0 3 * * *',
    '0 3 * * 0',
  ]);
  assert.match(cronExample('h/a%20b/ping/t', 60_000), / "h\/a\\%20b\/ping\/t\/\$\?"$/);
});

const SCHEDULE: Schedule = {
  id: 's',
  name: 's',
  script: "px.export(px.DataFrame('t', start_time=px.plugin.start_time))",
  enabled: true,
  interval_ms: 60_000,
  delay_ms: 5000,
  destination: '',
  alarm: false,
  status: { author: 'a', next_window_ms: 1_000_000, runs: [] },
};

test('a schedule lags once its next window and the delay have passed', () => {
  assert.equal(lagMs(SCHEDULE, 1_064_000), 0);
  assert.equal(lagMs(SCHEDULE, 1_095_000), 30_000);
  assert.equal(lagMs({ ...SCHEDULE, enabled: false }, 1_095_000), 0);
  assert.equal(stateOf(SCHEDULE)[1], 'Not run yet');
  assert.equal(stateOf({ ...SCHEDULE, enabled: false })[1], 'Paused');
});
test('the form warns about scripts that ignore the window or have no effect', () => {
  assert.deepEqual(advice(SCHEDULE), []);
  assert.match(advice({ ...SCHEDULE, alarm: true }).join(), /^The alarm cannot fire/);
  assert.equal(advice({ ...SCHEDULE, script: '# export px.plugin.start_time\nx' }).length, 2);
});
test('a script with a layout gets a display call for each function, with typed arguments', () => {
  const script = 'def f(start_time: str, who: px.Service,\n      n: int, all: bool):\n    pass\n',
    variable = (name: string) => ({ name, variable: name }),
    func = {
      name: 'f',
      args: [...['start_time', 'who', 'n'].map(variable), { name: 'all', value: 'true' }],
    },
    vis = {
      variables: [{ name: 'n', defaultValue: '7' }],
      globalFuncs: [{ outputName: 'shared', func }],
      widgets: [{ name: 'a', globalFuncOutputName: 'shared' }],
    };
  assert.equal(
    scheduledScript({ script, vis }, { who: "o'x\\" }),
    `${script.replace(': str', '')}\n\npx.display(f(start_time=px.plugin.start_time, who='o\\'x\\\\', n=7, all=True), 'shared')\n`,
  );
  assert.match(scheduledScript({ script, vis }, { n: '1); px.export(' }), /n='1\); px\.export\('/);
  assert.equal(scheduledScript({ script, vis: null }, {}), script);
});

test('a partial result names its first missing nodes, with control characters made visible', () => {
  assert.equal(partialText([], []), '');
  assert.equal(partialText([], ['a: evicted', 'b']), '2 warnings: a: evicted');
  assert.equal(
    partialText(['\u202ea', 'b', 'c', 'd', 'e'], ['x']),
    'Incomplete result: missing rows from ‹202E›a, b, c and 2 more',
  );
});
test('completion merges the entities of the server and of its agents', () => {
  const tables = [{ name: 'services', rows: [['cart'], [''], ['api']] }] as unknown as Table[];
  assert.deepEqual(mergeEntities({ services: ['cart', 'db'], nodes: ['tower'] }, tables), {
    services: ['api', 'cart', 'db'],
    pods: [],
    namespaces: [],
    nodes: ['tower'],
  });
});
