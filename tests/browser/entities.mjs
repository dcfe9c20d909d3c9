// Entity pages and the environment selector, on a server of their own.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { FAILING_ORDER, sendShop } from './entity_data.mjs';
import { guidePicture } from './guide.mjs';
import { startBinary } from './server.mjs';
import { noSideways, picture, signIn, text, unspoken, until, watched } from './tools.mjs';

const TABS = {
  Overview: /Error rate[^]*Calls\s+postgresql[^]*ready in production/,
  Requests: /Operations[^]*POST \/orders[^]*web: GET \/production/,
  Errors: /KeyError/,
  Logs: /ready in production/,
  Traces: /GET \/production/,
  Profiles: /No CPU profile[^]*Capture is off/,
  Resources: /Memory\s+256\sMiB/,
  Alarms: /Checkout errors/,
};

const shows = (page, pattern, selector = 'main') =>
  until(`${pattern} on ${page.url()}`, async () => pattern.test(await text(page, selector)));
const follow = (page, navigation, name) =>
  page.getByRole('navigation', { name: navigation }).getByRole('link', { name }).click();
async function selectEnvironment(page, name) {
  await page.getByRole('button', { name: /^Environment:/ }).click();
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
}

async function incident(page, base) {
  // Spans of the last five minutes count when they arrive, which is a spike for this batch.
  const toMs = Date.now() - 360_000,
    address = `${base}/services/checkout?env=production`;
  await page.goto(`${address}&refresh=2s`);
  await shows(
    page,
    /requests fail[^]*Version 1\.5\.0 was deployed at[^]*New exception: KeyError/,
    '.incident',
  );
  await page.goto(`${address}&t=${toMs - 660_000}..${toMs}`);
  await shows(page, /requests fail\.\s+firing[^]*Request rate\s+[01][^]*Error rate\s+1\d[^]*p95/);
  await guidePicture(page, 'service');
  await page.goBack();
  for (const [tab, content] of Object.entries(TABS)) {
    await follow(page, 'Views of checkout', tab);
    await shows(page, content);
    const panels = await page.locator('main .panel').allInnerTexts();
    assert.doesNotMatch(panels.join(), /staging|Could not/, tab);
    assert.deepEqual(await unspoken(page), [], tab);
    await page.setViewportSize({ width: 390, height: 844 });
    await until('no sideways scrolling', () => noSideways(page, tab).then(() => true));
    await page.setViewportSize({ width: 1440, height: 900 });
  }
  await follow(page, 'Views of checkout', 'Overview');
  await selectEnvironment(page, 'staging');
  await shows(page, /ready in staging/);
  assert.equal(await page.locator('.incident').count(), 0);
}

async function environments(page, base) {
  for (const path of [
    '/services?view=table',
    '/logs',
    '/traces',
    '/calls?kind=databases',
    '/metrics?q=queue_depth',
  ]) {
    await page.goto(base + path);
    await shows(page, /^(?=[^]*staging)[^]*production/);
    await selectEnvironment(page, 'staging');
    await shows(page, /^(?![^]*production)[^]*staging/);
  }
  await follow(page, 'Main', 'Logs');
  await shows(page, /^(?![^]*production)[^]*shared disk mounted/);

  await follow(page, 'Main', 'Services');
  await follow(page, 'Services pages', 'Uptime');
  await shows(page, /Uptime/, 'h1');
  assert.equal(await page.locator('.env-picker').count(), 0);
  const script = page.waitForRequest('**/api/v1/pxl');
  await follow(page, 'Services pages', 'Live');
  assert.equal((await script).postDataJSON().environment, 'staging');
}

async function capturedDatabase(page, base) {
  const { csrf } = await (await page.request.get(`${base}/api/v1/belfry/session`)).json(),
    series =
      'traces_spanmetrics_calls_total{span_kind="SPAN_KIND_SERVER",span_name="GET",service="redis-server",capture_node="node-1"}';
  await page.request.post(`${base}/api/v1/import/prometheus`, {
    headers: { 'X-Belfry-Csrf': csrf },
    data: `${series} 0 ${Date.now() - 20_000}\n${series} 3 ${Date.now() - 10_000}\n`,
  });
  await page.goto(`${base}/services`);
  await shows(page, /\bredis\b(?!-)/);
  await picture(page, 'map-captured-database');
}

async function slowPanel(page, base) {
  await page.route('**/api/v1/query_range*', async (route) => {
    await sleep(3000);
    await route.continue();
  });
  await page.goto(`${base}/metrics?q=vector(42)&t=now-1m..now&refresh=1s`);
  await page.locator('main .uplot canvas').first().waitFor();
  await page.unrouteAll({ behavior: 'ignoreErrors' });
}

async function infrastructure(page) {
  await selectEnvironment(page, 'production');
  for (const [section, list, name, content] of [
    ['Services', 'Dependencies', 'postgresql', /p95[^]*Called by[^]*checkout/],
    ['Infrastructure', 'Hosts', 'node-1', /Runs[^]*checkout/],
    ['Infrastructure', 'Containers', 'checkout-production', /Memory\s+256\sMiB/],
    ['Infrastructure', 'Pods', 'checkout-production-0', /Memory\s+256\sMiB[^]*node-1/],
    ['Infrastructure', 'Workloads', 'checkout-production', /Memory\s+256\sMiB/],
  ]) {
    await follow(page, 'Main', section);
    await follow(page, `${section} pages`, list);
    await shows(page, new RegExp(list), 'h1');
    await page.getByRole('link', { name, exact: true }).click();
    await shows(page, content);
    await picture(page, `entity-${list.toLowerCase()}`);
  }
}

/** Before the service metrics existed, only span metrics without an environment were stored. */
async function history(page, base) {
  const toMs = Date.now() - 90 * 60_000;
  await page.goto(`${base}/services/checkout?env=production&t=${toMs - 600_000}..${toMs}`);
  await shows(page, /Request rate\s+7\s?\/s/);
}

async function exactIntegers(page, base) {
  await page.goto(`${base}/traces?view=spans&q=${encodeURIComponent('{ span.order.id > 0 }')}`);
  await page.locator('.tr-t td.tr-a', { hasText: FAILING_ORDER }).first().click();
  await page.locator('.drawer').getByRole('link', { name: FAILING_ORDER }).click();
  await page.locator('.tr-list .took').first().click();
  await page.waitForURL(/\/traces\/[\da-f]{32}/);
}

async function manyServices(page, base) {
  const streams = Array.from({ length: 100 }, (_, n) => ({
    stream: { service_name: `worker-${n}` },
    values: [[`${Date.now()}000000`, 'started']],
  }));
  assert.ok((await page.request.post(`${base}/loki/api/v1/push`, { data: { streams } })).ok());
  await until('the index has them', async () =>
    (await (await page.request.get(`${base}/api/v1/belfry/entities?type=service`)).text()).includes(
      'worker-99',
    ),
  );
  let release;
  const listed = new Promise((resolve) => (release = resolve));
  await page.route(/\/services\/graph/, (route) => listed.then(() => route.continue()));
  await page.goto(`${base}/services?view=table`);
  await shows(page, /All services[^]*worker-99/);
  await picture(page, 'services-loading');
  release();
  await shows(page, /Error rate[^]*checkout[^]*Other services[^]*worker-99/);
}

async function run({ browser }) {
  const server = await startBinary();
  try {
    const { page, done } = await watched(browser, server.base);
    await signIn(page, server);
    await sendShop(page, server.base);
    for (const steps of [
      exactIntegers,
      incident,
      infrastructure,
      environments,
      history,
      capturedDatabase,
      slowPanel,
      manyServices,
    ])
      await steps(page, server.base);
    await done();
  } finally {
    await server.stop();
  }
}

export const journeys = [
  { name: 'guide screenshots: entity pages and environments after a bad deployment', run },
];
