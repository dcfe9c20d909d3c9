// Alarms that can be trusted to page, with the labels of node_exporter and of an OpenTelemetry SDK.
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { needsRealServer, picture, signIn, text, until, watched } from './tools.mjs';

const API = '/api/v1/belfry';

async function signedIn(browser, server) {
  const w = await watched(browser, server.base);
  await signIn(w.page, server);
  const { csrf } = await (await w.page.request.get(`${server.base + API}/session`)).json();
  const call = async (method, path, data) => {
    const r = await w.page.request.fetch(server.base + path, {
      method,
      data,
      headers: { 'X-Belfry-Csrf': csrf },
    });
    assert.ok(r.ok(), `${path}: ${await r.text()}`);
    return r.json().catch(() => null);
  };
  return { w, p: w.page, call };
}

/** A healthy old version, a failing new one, and one gauge, as an SDK exports them. */
async function sendOtlp(call) {
  const attribute = (key, stringValue) => ({ key, value: { stringValue } }),
    resource = (version) => ({
      attributes: [
        attribute('service.name', 'front'),
        attribute('service.version', version),
        attribute('host.name', 'shop-9'),
      ],
    }),
    ns = (agoMs) => `${Date.now() - agoMs}000000`,
    spans = (version, n, agoMs, code) => ({
      resource: resource(version),
      scopeSpans: [
        {
          spans: [
            {
              traceId: `f0${n}`.padEnd(32, '1'),
              spanId: `f0${n}`.padEnd(16, '1'),
              name: 'GET /',
              kind: 2,
              startTimeUnixNano: ns(agoMs + 40),
              endTimeUnixNano: ns(agoMs),
              status: { code },
            },
          ],
        },
      ],
    });
  await call('POST', '/v1/traces', {
    resourceSpans: [
      spans('1.0', 1, 240_000, 0),
      spans('1.1', 2, 90_000, 0),
      spans('1.1', 3, 1000, 2),
    ],
  });
  await call('POST', '/v1/metrics', {
    resourceMetrics: [
      {
        resource: resource('1.1'),
        scopeMetrics: [
          {
            metrics: [
              { name: 'carts.open', gauge: { dataPoints: [{ timeUnixNano: ns(0), asDouble: 9 }] } },
            ],
          },
        ],
      },
    ],
  });
}

async function pendingAndLinks({ browser, server }) {
  needsRealServer(server);
  const { w, p, call } = await signedIn(browser, server),
    made = [],
    // Alarms read a cached entity index; listing the entities refreshes it.
    indexed = (name) =>
      until(name, async () => (await call('GET', `${API}/entities?search=${name}`)).total),
    open = async (name, expression, for_ms) => {
      const d = await call('POST', `${API}/alarm-definitions`, {
        name,
        expression,
        for_ms,
        language: 'promql',
        interval_ms: 1000,
      });
      made.push(d.id);
      const alarm = await until(
        name,
        async () => (await call('GET', `${API}/alarms?definition_id=${d.id}`)).alarms[0],
      );
      await p.goto(`${server.base}/alarms/${alarm.id}`);
    };
  await sendOtlp(call);
  await call(
    'POST',
    '/api/v1/import/prometheus',
    'room_load{instance="shop-9:9100",job="node"} 3\n',
  );
  await open('Slow to fire', 'room_load > 1', 600_000);
  await until('pending', async () => /PENDING since.*Fires in/s.test(await text(p, '.dsay')));
  await picture(p, 'alarm-pending');

  await indexed('front');
  await open('Open carts', 'carts_open > 1', 0);
  await p.getByRole('link', { name: /^Traces for front/ }).waitFor();
  const ends = [];
  p.on(
    'request',
    (r) =>
      r.url().includes('/api/v1/query_range') &&
      ends.push(Number(new URLSearchParams(r.postData() ?? new URL(r.url()).search).get('end'))),
  );
  await p.getByRole('link', { name: /^Chart around that time/ }).click();
  await until('a chart query', () => ends.length);
  assert.ok(
    ends.every((end) => end > 0 && end * 1000 <= Date.now() + 1000),
    `evaluated past now: ${ends}`,
  );

  await open('Loaded', 'room_load > 1', 0);
  assert.match(
    await p.getByRole('link', { name: /^Logs for shop-9/ }).getAttribute('href'),
    /hosts\/shop-9\?.*tab=logs/,
  );

  // An exporter that is scraped by address, and logs that carry the host name.
  await call(
    'POST',
    '/api/v1/import/prometheus',
    ['node_uname_info{nodename="db-7",', 'node_load1{', 'attic_load{']
      .map((start) => `${start}instance="192.0.2.7:9100",job="node"} 1 ${Date.now() - 1000}\n`)
      .join(''),
  );
  await call('POST', '/loki/api/v1/push', {
    streams: [
      { stream: { host: 'db-7' }, values: [[`${Date.now() - 1000}000000`, 'fan stalled']] },
    ],
  });
  await indexed('db-7');
  await open('Attic', 'attic_load > 0', 0);
  const logs = p.getByRole('link', { name: /^Logs for db-7/ });
  await until('the node name', async () => /db-7/.test(await logs.getAttribute('href')));
  await logs.click();
  await p.getByText('fan stalled').waitFor();
  for (const name of ['192.0.2.7', 'db-7']) {
    await p.goto(`${server.base}/hosts/${name}`);
    await until(`metrics and logs of ${name}`, async () =>
      /UP.*fan stalled/s.test(await text(p, '.entity')),
    );
  }

  await p.goto(
    `${server.base}/metrics?q=carts_open&q2=2*carts_open&f=service:front&t=now-5m..now%2B1m`,
  );
  await call(
    'POST',
    '/api/v1/import/prometheus',
    `carts_open{job="front"} 9 ${Date.now() - 60_000}\n`,
  );
  await p.reload();
  await until('both queries, filtered by job', async () =>
    /2 series/.test(await text(p, '.qb .cost')),
  );
  await picture(p, 'metrics-two-queries');
  await p.getByRole('button', { name: 'Add query' }).click();
  await p.locator('[aria-label="Query C"]:focus-within').waitFor();
  for (const id of made) await call('DELETE', `${API}/alarm-definitions/${id}`);
  await w.done();
}

async function servicePages({ browser, server }) {
  needsRealServer(server);
  const { w, p, call } = await signedIn(browser, server);
  await sendOtlp(call);
  await p.goto(
    `${server.base}/traces?q=${encodeURIComponent('{ resource.host.name = "shop-9" && status = error }')}`,
  );
  await until('facets of the filter', async () =>
    /^front\s+[12]$/.test((await p.locator('.fv').allInnerTexts()).join()),
  );
  await p.goto(`${server.base}/services/front`);
  await p.getByText(/Version 1\.1 was deployed/).waitFor();
  await picture(p, 'service-deploy');
  await p.goto(`${server.base}/hosts/shop-9`);
  await p.getByRole('navigation', { name: 'Runs' }).getByRole('link', { name: 'front' }).waitFor();
  // Last, because the edited form asks before it is left.
  await p.goto(`${server.base}/services/front`);
  await p.getByRole('link', { name: 'Alarm on Error rate' }).click();
  const threshold = p.getByLabel('Threshold', { exact: true });
  await until('5 %', async () => (await threshold.inputValue()) === '5 %');
  await threshold.fill('120%');
  await p
    .getByRole('alert')
    .getByText(/must be below 100 %/)
    .waitFor();
  await picture(p, 'alarm-unreachable');
  await w.done();
}

async function servicesOnHome({ browser, server }) {
  needsRealServer(server);
  const { w, p, call } = await signedIn(browser, server);
  await sendOtlp(call);
  await call('POST', '/loki/api/v1/push', {
    streams: [
      {
        stream: { service_name: 'front' },
        values: [[`${Date.now()}000000`, 'level=error cart is locked']],
      },
    ],
  });
  await p.goto(`${server.base}/`);
  await p.getByRole('region', { name: 'Latest error logs' }).getByText('cart is locked').waitFor();
  const front = p.getByRole('link', { name: /\bfront$/ }),
    row = p.getByRole('region', { name: 'Services' }).getByRole('row').filter({ has: front });
  await row.locator('td.c-alarm').waitFor();
  assert.match(await row.innerText(), /[1-9][\d.]*\s%\s+(3[89]|4[012])[\d.]*\sms/); // 40 ms, estimated from buckets
  await picture(p, 'home-services');
  await row.getByRole('link').click();
  await p.waitForURL(/\/services\/front/);
  await w.done();
}

async function sendAllAlarmsHere({ browser, server }) {
  needsRealServer(server);
  const got = [],
    ntfy = createServer((request, response) => {
      got.push(request.url);
      request.resume();
      response.end('{}');
    });
  await new Promise((done) => ntfy.listen(0, '127.0.0.1', done));
  try {
    const { w, p, call } = await signedIn(browser, server),
      address = `http://127.0.0.1:${ntfy.address().port}/ops`,
      method = await call('POST', `${API}/notification-methods`, {
        name: 'phone',
        type: 'NTFY',
        address,
      }),
      routing = async () => (await call('GET', `${API}/routing`)).yaml;
    await call('PUT', `${API}/routing`, { yaml: '' });
    await call('POST', '/api/v2/alerts', [
      { labels: { alertname: 'Paged' }, startsAt: new Date(Date.now() - 600_000).toISOString() },
    ]);
    await p.goto(`${server.base}/alarms/notifications`);
    const all = p.getByLabel('Send all alarms to phone');
    await all.click();
    await until('a route', async () => (await routing()).includes('receiver: "phone"'));
    await picture(p, 'receivers-all');
    await until('the notification', () => got.some((url) => url.includes('Paged')));
    await all.click();
    await until('no route', async () => (await routing()) === '');
    await call('DELETE', `${API}/notification-methods/${method.id}`);
    await w.done();
  } finally {
    ntfy.closeAllConnections();
    ntfy.close();
  }
}

export const journeys = [
  {
    name: 'Paging: a pending alarm, links with real labels, no chart past now',
    run: pendingAndLinks,
  },
  {
    name: 'Paging: facets, deployments and suggested thresholds',
    run: servicePages,
  },
  {
    name: 'Paging: services on Home, with error rate, latency and error logs',
    run: servicesOnHome,
  },
  { name: 'Paging: send all alarms to ntfy', run: sendAllAlarmsHere },
];
