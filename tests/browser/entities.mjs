// Entity pages and the environment selector, on a server of their own.
import assert from 'node:assert/strict';
import { FAILING_ORDER, sendShop } from './entity_data.mjs';
import { guidePicture } from './guide.mjs';
import { startServer } from './server.mjs';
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

async function run({ browser }) {
  const server = await startServer();
  try {
    const { page, done } = await watched(browser, server.base);
    await signIn(page, server);
    await sendShop(page, server.base);
    for (const steps of [exactIntegers, incident, infrastructure, environments, history])
      await steps(page, server.base);
    await done();
  } finally {
    await server.stop();
  }
}

export const journeys =
  process.env.BELFRY && !process.env.BASE_URL
    ? [{ name: 'guide screenshots: entity pages and environments after a bad deployment', run }]
    : [];
