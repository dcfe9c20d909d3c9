// "Alert when unusual" and "What changed?" on charts, against the real server.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { checkLayouts, onNewServer, press } from './alarm_forms.mjs';
import { sendShop } from './entity_data.mjs';
import { picture, until } from './tools.mjs';

const MINUTE_MS = 60_000,
  DAY_MINUTES = 1440,
  LATENCY = 'shop_latency_seconds';

/** Ten days with a daily cycle. The EU was ten times slower for an hour yesterday, and is again now. */
async function importLatency(call) {
  const ages = Array.from({ length: 10 * DAY_MINUTES }, (_, i) => 10 * DAY_MINUTES - 1 - i),
    nowMs = Date.now(),
    usual = (age) =>
      0.2 + 0.08 * Math.sin((2 * Math.PI * age) / DAY_MINUTES) + 0.02 * Math.sin(age * age),
    isSlow = (age) => age < 20 || (age >= 1000 && age < 1060);
  for (const [region, factor] of [
    ['eu', 10],
    ['asia', 1],
  ])
    await call('POST', '/api/v1/import', {
      metric: { __name__: LATENCY, region },
      timestamps: ages.map((age) => nowMs - age * MINUTE_MS),
      values: ages.map((age) => usual(age) * (isSlow(age) ? factor : 1)),
    });
}

const TIME_VARIABLES = ['start_time', 'end_time', 'step'];
const LATENCY_SCRIPT = {
  script: `import px

def latency(start_time: str, end_time: str, step: str):
    df = px.DataFrame('spans', start_time=start_time, end_time=end_time)
    df.time_ = px.bin(df.time_, px.DurationNanos(px.parse_duration(step)))
    return df.groupby(['time_', 'service']).agg(latency=('latency', px.max))
`,
  vis: {
    variables: TIME_VARIABLES.map((name) => ({ name, type: 'PX_STRING', defaultValue: '-5m' })),
    widgets: [
      {
        name: 'Latency',
        func: { name: 'latency', args: TIME_VARIABLES.map((name) => ({ name, variable: name })) },
        displaySpec: {
          '@type': 'types.px.dev/px.vispb.TimeseriesChart',
          timeseries: [{ value: 'latency', series: 'service' }],
        },
      },
    ],
  },
};

const dialog = (p) => p.getByRole('dialog', { name: 'Alert when unusual' });
async function create(p, call) {
  const before = (await call('GET', 'anomaly-monitors')).monitors.map((m) => m.id);
  await press(dialog(p), 'Create alarm');
  await dialog(p).waitFor({ state: 'detached' });
  return (await call('GET', 'anomaly-monitors')).monitors.find((m) => !before.includes(m.id));
}

async function fromChartToAlarm(p, base, call) {
  await importLatency(call);
  const receiver = await call('POST', 'notification-methods', {
    name: 'ops',
    type: 'WEBHOOK',
    address: `${base}/hook`,
  });
  await p.goto(`${base}/metrics?q=${LATENCY}`);
  await press(p, 'Alert when unusual');
  await dialog(p)
    .getByText(/fired 2 times.*2 series/)
    .waitFor();
  await p.getByRole('radio', { name: 'Low', exact: true }).click();
  await checkLayouts(p, 'unusual-dialog');
  const made = await create(p, call);
  assert.deepEqual(
    [made.query, made.sensitivity, made.tail, made.receivers],
    [LATENCY, 'low', 'right', [receiver.id]],
  );

  const { expression, for_ms } = await call('GET', `alarm-definitions/${made.id}`),
    manual = readFileSync(new URL('../../docs/reference/alarms.md', import.meta.url), 'utf8');
  assert.ok(manual.includes(`\`${expression.replace(made.name, 'requests')}\``), expression);
  assert.equal(for_ms, 0);

  // A short interval saves the wait for the first evaluations.
  await p.goto(`${base}/alarms/definitions/${made.id}`);
  await p.getByText('More options').click();
  await p.getByRole('textbox', { name: 'Evaluation interval' }).fill('10s');
  await p.getByText(/^Last 5\s?d/).waitFor();
  await press(p, 'Save');
  await p.waitForURL(/tab=anomalies/);
  const edited = await call('GET', `anomaly-monitors/${made.id}`);
  assert.deepEqual(
    [edited.step_ms, edited.sensitivity, edited.receivers],
    [10_000, 'low', [receiver.id]],
  );

  const firing = await until(
    'the alarm fires',
    async () =>
      (await call('GET', `alarms?definition_id=${made.id}`)).alarms.find(
        (a) => a.state === 'ALARM',
      ),
    150_000,
  );
  assert.equal(firing.labels.region, 'eu');
  await p.goto(`${base}/alarms/${firing.id}`);
  await p.locator('.arow').getByText('unusual', { exact: true }).waitFor();
  await p
    .getByRole('group', { name: /1 series.* to 2[.\d]*\ss, expected up to \d+\sms/ })
    .waitFor();
  await p.getByText('the range comes from a backtest').waitFor();
  await checkLayouts(p, 'unusual-alarm');
  await p.goto(base);
  await p
    .locator('.feed', { hasText: `${LATENCY} anomaly` })
    .getByText(/expected/)
    .waitFor();
}

async function everyChart(p, base, call) {
  await sendShop(p, base);
  await importLatency(call);
  await call(
    'POST',
    '/api/v1/import/prometheus',
    ['1', '+Inf'].map((le) => `size_bucket{le="${le}"} 3 ${Date.now() - 2 * MINUTE_MS}\n`).join(''),
  );
  const expr = `max_over_time(${LATENCY}[$__interval])`,
    { id } = await call('POST', 'dashboards', {
      format: 1,
      title: 'Shop',
      panels: [
        { id: 1, type: 'timeseries', title: 'Peak', x: 0, y: 0, w: 12, h: 8, queries: [{ expr }] },
      ],
    });
  for (const [path, params, query, language] of [
    [`/dash/${id}`, { t: 'now-7d..now' }, /^max_over_time.*\[(5m|300s)\]/],
    ['/logs', {}, /^sum\(count_over_time/, 'logql'],
    ['/logs', { q: 'sum(rate({service_name="checkout"}[5m]))' }, /^sum\(rate/, 'logql'],
    ['/traces', { q: '{} | rate()' }, /\| rate\(\)/],
    ['/traces', {}, /^\{\} \| quantile_over_time\(duration, 0.95\)/],
    [
      '/metrics',
      { q: 'sum by (le) (size_bucket)', view: 'heatmap' },
      /^histogram_quantile\(0.95, sum/,
    ],
    ['/services/checkout', { env: 'production' }, /"production".*\[300s\]/],
  ]) {
    await p.goto(`${base}${path}?${new URLSearchParams(params)}`);
    await p.getByRole('button', { name: 'Alert when unusual' }).first().click();
    await dialog(p)
      .getByText(/^Last |returned no series/)
      .waitFor();
    const made = await create(p, call);
    assert.match(made.query, query);
    assert.equal(made.language ?? 'promql', language ?? 'promql');
  }
  await selectRanges(p, base, `/dash/${id}?`);
}

async function otherCharts(p, base, call) {
  const nowMs = Date.now(),
    offer = async (path, within = 'main') => {
      await p.goto(base + path);
      await p
        .locator(within)
        .first()
        .getByRole('button', { name: 'Alert when unusual' })
        .first()
        .press('Enter');
      await dialog(p)
        .getByText(/^Last |no history to backtest/)
        .waitFor();
      return create(p, call);
    };
  for (const [name, value] of Object.entries({
    load1: 1,
    memory_MemAvailable_bytes: 1,
    memory_MemTotal_bytes: 4,
  }))
    for (const instance of ['db.1:9100', 'db.2:9100'])
      await call('POST', '/api/v1/import', {
        metric: { __name__: `node_${name}`, instance },
        timestamps: [nowMs - 2 * MINUTE_MS, nowMs - MINUTE_MS],
        values: [value, value],
      });
  const ofHost = await offer('/hosts', 'tr:has-text("db.2")'),
    read = async (query) =>
      (await call('GET', `/api/v1/query?${new URLSearchParams({ query })}`)).data.result;
  assert.deepEqual(
    (await read(ofHost.query)).map((s) => s.metric.instance),
    ['db.2:9100'],
  );

  await call('POST', '/loki/api/v1/push', {
    streams: ['1', '+Inf'].map((le) => ({
      stream: { app: 'sizes', le },
      values: [[`${nowMs - 2 * MINUTE_MS}000000`, 'x']],
    })),
  });
  const expr = 'sum by (le) (count_over_time({app="sizes"}[5m]))',
    { id } = await call('POST', 'dashboards', {
      format: 1,
      title: 'Sizes',
      panels: [
        {
          id: 1,
          type: 'heatmap',
          title: 'Sizes',
          x: 0,
          y: 0,
          w: 12,
          h: 8,
          queries: [{ expr, logs: true }],
        },
      ],
    }),
    ofBuckets = await offer(`/dash/${id}`);
  assert.deepEqual([ofBuckets.query, ofBuckets.language], [expr, 'logql']);

  const sendSpan = (ageMs) => {
    const startNs = BigInt(Date.now() - ageMs) * 1_000_000n,
      span = {
        traceId: randomBytes(16).toString('hex'),
        spanId: randomBytes(8).toString('hex'),
        name: 'pay',
        startTimeUnixNano: String(startNs),
        endTimeUnixNano: String(startNs + 250_000_000n),
      },
      resource = { attributes: [{ key: 'service.name', value: { stringValue: 'till' } }] };
    return call('POST', '/v1/traces', {
      resourceSpans: [{ resource, scopeSpans: [{ spans: [span] }] }],
    });
  };
  await sendSpan(2 * MINUTE_MS);
  await call('PUT', '/api/v1/pxl/script?name=latency', LATENCY_SCRIPT);
  const live = await offer('/live/latency'),
    [schedule] = (await call('GET', '/api/v1/pxl/schedules')).schedules;
  assert.deepEqual([schedule.name, live.unit, live.tail], [live.query, 'seconds', 'right']);
  // A short window saves the wait for the first export.
  await call('PUT', `/api/v1/pxl/schedules/${schedule.id}`, {
    name: schedule.name,
    script: schedule.script,
    interval_ms: 2000,
    delay_ms: 2000,
  });
  const exported = await until(
    'the chart is exported',
    async () => {
      await sendSpan(300);
      return (await read(live.query))[0];
    },
    90_000,
  );
  assert.deepEqual(
    [exported.metric.service, Number(exported.value[1]).toFixed(3)],
    ['till', '0.250'],
  );

  await p.goto(`${base}/alarms/definitions?tab=anomalies`);
  await p.getByRole('button', { name: `Delete ${live.name}`, exact: true }).click();
  await press(p, 'Delete monitor');
  await until(
    'the export is deleted with its monitor',
    async () => !(await call('GET', '/api/v1/pxl/schedules')).schedules.length,
  );
}

/** Each selects a part of a chart that has this box. */
const GESTURES = {
  async mouse(p, { x, y, width, height }) {
    await p.mouse.move(x + width * 0.4, y + height / 2);
    await p.mouse.down();
    await p.mouse.move(x + width * 0.7, y + height / 2, { steps: 3 });
    await p.mouse.up();
  },
  async touch(p, { x, y, width, height }) {
    const session = await p.context().newCDPSession(p);
    for (const [type, ...parts] of [
      ['touchStart', 0.4],
      ['touchMove', 0.5],
      ['touchMove', 0.7],
      ['touchEnd'],
    ])
      await session.send('Input.dispatchTouchEvent', {
        type,
        touchPoints: parts.map((part) => ({ x: x + width * part, y: y + height / 2 })),
      });
  },
  async keyboard(p) {
    for (const key of ['ArrowLeft', 'Control+ArrowLeft', 'Control+Shift+ArrowLeft', 'Enter'])
      await p.keyboard.press(key);
    await p.locator('a:focus', { hasText: 'What changed?' }).waitFor();
  },
};

async function selectRanges(p, base, dashboard) {
  const link = p
      .getByRole('region', { name: 'Selected range' })
      .getByRole('link', { name: 'What changed?' }),
    param = (url, name) => new URL(url, base).searchParams.get(name);
  for (const [path, gesture, entity = null] of [
    [dashboard, 'keyboard'],
    [`/metrics?q=${LATENCY}&view=heatmap`, 'mouse'],
    ['/traces?', 'keyboard'],
    [dashboard, 'touch'],
    ['/logs?', 'touch'],
    ['/services/checkout?env=production', 'mouse', 'checkout'],
  ]) {
    await p.setViewportSize({ width: gesture === 'touch' ? 390 : 1440, height: 844 });
    await p.goto(base + path);
    const chart = p.locator('.chart:has(.u-over), :is(.chart, .dur) > canvas').first();
    await chart.focus();
    await GESTURES[gesture](p, await chart.boundingBox());
    await p.waitForURL(/t=\d+\.\.\d+/);
    const href = await link.getAttribute('href');
    assert.deepEqual(
      [param(href, 't'), param(href, 'entity')],
      [param(p.url(), 't'), entity],
      `${gesture} on ${path}`,
    );
    await picture(p, `selection-${gesture}`);
  }
  await link.click();
  await p.waitForURL(/\/causes\?/);
  await link.waitFor({ state: 'detached' });
}

export const journeys = [
  onNewServer('Chart actions: from a chart to a firing anomaly alarm', fromChartToAlarm),
  onNewServer('Chart actions: every kind of chart and gesture', everyChart),
  onNewServer('Chart actions: sparklines, LogQL heatmaps and Live charts', otherCharts),
];
