// The alarm form and the routing form against the real server.
import assert from 'node:assert/strict';
import { startBinary } from './server.mjs';
import { noSideways, picture, signIn, text, unspoken, until, watched } from './tools.mjs';

export const onNewServer = (name, steps, expect = [], flags = []) => ({
  name,
  async run({ browser }) {
    const server = await startBinary(flags);
    try {
      const { page, done } = await watched(browser, server.base, { expect });
      await signIn(page, server);
      const api = `${server.base}/api/v1/belfry/`,
        { csrf } = await (await page.request.get(`${api}session`)).json();
      const call = async (method, path, data) => {
        const r = await page.request.fetch(new URL(path, api).href, {
          method,
          data,
          headers: { 'X-Belfry-Csrf': csrf },
        });
        assert.ok(r.ok(), await r.text());
        return r.json().catch(() => null);
      };
      await steps(page, server.base, call, server);
      await done();
    } finally {
      await server.stop();
    }
  },
});
export const press = (p, name) => p.getByRole('button', { name, exact: true }).click();
const field = (p, label) => p.getByLabel(label, { exact: true });

/** On a desktop and on a phone. */
export async function checkLayouts(p, name) {
  assert.deepEqual(await unspoken(p), []);
  await picture(p, name);
  await p.setViewportSize({ width: 390, height: 844 });
  await until('the page has loaded', async () => !(await p.locator('.waiting').count()));
  await until('no sideways scrolling', () => noSideways(p, name).then(() => true));
  await picture(p, `${name}-phone`);
  await p.setViewportSize({ width: 1440, height: 900 });
}

async function alarmForm(p, base, call) {
  const says = (words) => p.locator('.in-words', { hasText: words }).waitFor(),
    create = async (name) => {
      await press(p, 'Create alarm');
      await p.waitForURL(/\/alarms\?/);
      return (await call('GET', 'alarm-definitions')).definitions.find((d) => d.name === name);
    };
  await p.goto(`${base}/alarms/new`);
  await says('More than 5 % of requests to any service fail for 2m.');
  assert.equal((await create('Error rate of any service')).indicator, 'error_rate');

  await p.goto(`${base}/alarms/new?type=service&entity=cart&env=production`);
  await field(p, 'Threshold').fill('12');
  await says('More than 12 % of requests to cart (production) fail');
  await field(p, 'Indicator').selectOption('latency');
  await field(p, 'Threshold').fill('300ms');
  await says('above 300 ms');
  assert.deepEqual(await unspoken(p), []);
  await picture(p, 'alarm-indicator');
  const made = await create('p95 latency of cart (production)');
  assert.deepEqual(
    [made.threshold, made.entity.name, made.entity.environment],
    [0.3, 'cart', 'production'],
  );
  await p.goto(`${base}/alarms/definitions/${made.id}`);
  await says('above 300 ms');
  await press(p, 'Save');
  await p.locator('.defs', { hasText: made.condition }).waitFor();

  for (const [language, query] of [
    ['TraceQL', '{ status = error } | rate()'],
    ['LogQL', 'sum(count_over_time({app="cart"}[5m]))'],
  ]) {
    await p.goto(`${base}/alarms/new`);
    await p.getByRole('radio', { name: language }).click();
    await field(p, 'Query').fill(query);
    await field(p, 'Name').fill(language);
    await says('above');
    const d = await create(language);
    assert.deepEqual([d.expression, d.indicator, d.no_data], [`${query} > 0`, undefined, 'ok']);
  }

  const monasca = await call('POST', 'alarm-definitions', {
    name: 'Monasca',
    language: 'monasca',
    expression: 'max(queue.size) > 7',
  });
  await p.goto(`${base}/alarms/definitions/${monasca.id}`);
  await says(/queue\.size is above 7/);

  await call('POST', '/api/v2/alerts', [
    { labels: { alertname: 'Stuck', app: 'cart' }, annotations: { summary: 'Carts are stuck.' } },
  ]);
  await p.setViewportSize({ width: 1300, height: 800 });
  await p.goto(`${base}/alarms`);
  await p.locator('.arow .name', { hasText: 'Stuck' }).click();
  await p.getByRole('link', { name: 'Exceptions for cart' }).waitFor();
  assert.equal(await text(p, '.alarm-lead'), 'Carts are stuck.');
  assert.ok(
    (await field(p, 'Find an alarm').boundingBox()).width > 120,
    'the search field is usable',
  );
}

async function routingForm(p, base, call) {
  const routing = () => call('GET', 'routing'),
    open = () => p.goto(`${base}/alarms/notifications?tab=routing`);
  await call('POST', 'notification-methods', {
    name: 'ops',
    type: 'WEBHOOK',
    address: `${base}/hook`,
  });
  await open();
  for (const name of ['Add a default route', 'Add route', 'Save']) await press(p, name);
  await until('the defaults are saved', async () => (await routing()).route?.routes.length === 1);

  const before = await call('PUT', 'routing', {
    templates: { 'mine.tmpl': '{{ define "mine" }}x{{ end }}' },
    yaml: `route:
  receiver: ops
  routes:
  - {match_re: {team: 'db|no'}, receiver: pager, continue: yes, mute_time_intervals: [weekend]}
receivers:
- {name: pager, webhook_configs: [{url: '${base}/pager'}]}
time_intervals:
- {name: weekend, time_intervals: [{weekdays: [sunday]}]}
`,
  });
  await open();
  await press(p, 'Add route');
  const added = p.getByRole('group', { name: 'Route 2' }),
    matchers = 'service="cart", environment=production';
  await field(added, 'Matchers').fill(matchers);
  await field(added, 'Receiver').selectOption('pager');
  await field(added, 'Group by').pressSequentially('alertname, service');
  await press(added, 'Move up');
  assert.deepEqual(await unspoken(p), []);
  await picture(p, 'routing-form');
  await press(p, 'Save');
  await until('the route is saved', async () => (await routing()).route.routes.length === 2);
  const after = await routing(),
    rest = (r) => r.yaml.slice(r.yaml.indexOf('\nreceivers:'));
  assert.deepEqual(after.route.routes, [
    { matchers: [matchers], receiver: 'pager', group_by: ['alertname', 'service'] },
    before.route.routes[0],
  ]);
  assert.match(JSON.stringify(await call('GET', 'resources/routing/default')), /mine\.tmpl/);
  assert.equal(rest(after), rest(before));
  await p.setViewportSize({ width: 390, height: 844 });
  await noSideways(p, 'the routing form');
}

async function sourceForms(p, base, call) {
  const open = async (kind) => {
    await p.goto(`${base}/alarms/new`);
    await p.getByRole('radio', { name: kind }).click();
  };
  const create = async (kind, address) => {
    await checkLayouts(p, `alarm-${kind}`);
    await press(p, 'Create alarm');
    await p.waitForURL(address);
  };
  const backtest = (result) => p.locator('.backtest', { hasText: result }).waitFor();
  await call('POST', '/loki/api/v1/push', {
    streams: [
      { stream: { app: 'cart' }, values: [[`${Date.now() - 3 * 3_600_000}000000`, 'panic']] },
    ],
  });
  await call('POST', '/api/v1/pxl/schedules', {
    name: 'uncaptured',
    script: "import px\npx.display(px.DataFrame('http_events', start_time=px.plugin.start_time))",
    interval_ms: 1000,
    alarm: true,
  });
  const script = `import px
df = px.DataFrame('logs', start_time=px.plugin.start_time)
px.display(df[df.message == 'panic'])`;
  await open('PxL');
  await p.getByLabel('Preset').selectOption('http_error_alarm');
  await backtest('capture is off');
  await p.getByRole('textbox', { name: 'Interval' }).fill('1h');
  // The browser reports a selection asynchronously, so input can arrive before the report.
  await p.evaluate(() =>
    addEventListener('selectionchange', (e) => e.isTrusted && e.stopPropagation(), true),
  );
  await p.locator('.px-code .cm-content').fill(script);
  await backtest(/fired 1 time, 1\sh/);
  await p.getByRole('textbox', { name: 'Interval' }).fill('1s');
  await create('script', /\/schedules\?sel=/);

  const enterTarget = async () => {
    await open('Uptime');
    await p.getByLabel('URL').fill(`${base}/api/missing`);
    await field(p, 'Retries').fill('0');
  };
  await enterTarget();
  await backtest(/no history.*Down.*HTTP status 40/);
  await create('uptime', /\/uptime\?sel=/);
  const results = `monitors/${new URL(p.url()).searchParams.get('sel')}/results`;
  await until('a stored result', async () => (await call('GET', results)).results.length);
  await enterTarget();
  await backtest(/fired 1 time.*Replayed/);
  await picture(p, 'alarm-uptime-replay');

  await call('POST', 'alarm-definitions', {
    name: 'taken',
    language: 'promql',
    expression: 'up < 1',
  });
  await p.getByRole('radio', { name: 'Anomaly' }).click();
  await p.locator('.ed-stack textarea').fill('vector(1)');
  await backtest('never fired');
  await field(p, 'Name').fill('taken');
  await press(p, 'Create alarm');
  await p.locator('main [role=alert]', { hasText: 'taken' }).waitFor();
  assert.deepEqual((await call('GET', 'anomaly-monitors')).monitors, []);
  await field(p, 'Name').fill('Odd "orders"');
  await create('anomaly', /tab=anomalies/);
  await p.getByRole('group', { name: /Odd.*expected up to/ }).waitFor();
  await picture(p, 'anomaly-monitors');

  for (const q of ['monitor is down', 'found rows']) {
    await p.goto(`${base}/alarms?${new URLSearchParams({ q })}`);
    await p
      .locator('.alist a[href^="/alarms/"]', { hasText: q })
      .first()
      .waitFor({ timeout: 150_000 });
  }
  const { alarms } = await call('GET', 'alarms?q=uncaptured');
  assert.deepEqual(
    alarms.filter((a) => a.name.includes('found rows') && a.state === 'OK'),
    [],
    'the alarm is not OK while capture is off',
  );
  await p.goto(`${base}/schedules`);
  await p.getByText('uncaptured').click();
  await p
    .getByText(/capture is off on every/)
    .first()
    .waitFor();
  await picture(p, 'schedule-capture-off');
}

export const journeys = [
  onNewServer('Alarm forms: from an indicator or a query', alarmForm),
  onNewServer('Alarm forms: anomaly, uptime and PxL alarms have backtests', sourceForms, [/409/]),
  onNewServer('Alarm forms: routing preserves what it does not show', routingForm),
];
