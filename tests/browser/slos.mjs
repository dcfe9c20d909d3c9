// SLOs of a service and of an uptime monitor, on a server of their own.
import assert from 'node:assert/strict';
import { startBinary } from './server.mjs';
import { noSideways, picture, signIn, text, unspoken, until, watched } from './tools.mjs';

const button = (page, name) => page.getByRole('button', { name, exact: true });
const shows = (page, pattern) =>
  until(`${pattern} in the SLOs`, async () => pattern.test(await text(page, '.slos')));

async function storeRequests(base) {
  const lines = Object.entries({ success: 9996, error: 4 }).flatMap(([outcome, count]) =>
    [0, count].map(
      (value, i) =>
        `belfry_service_requests_total{service="checkout",environment="production",outcome="${outcome}"} ${value} ${Date.now() - (2 - i) * 10_000}\n`,
    ),
  );
  assert.ok(
    (await fetch(base + '/api/v1/import/prometheus', { method: 'POST', body: lines.join('') })).ok,
  );
}

async function createForService(page, base) {
  await page.goto(base + '/services/checkout?env=production');
  await button(page, 'New SLO').click();
  await button(page, 'Create').click();
  await shows(page, /99\.9 % of requests succeed over 30 days[^]*60\s% of the budget left/);
  await button(page, 'New SLO').click();
  await page.getByRole('radio', { name: 'Latency' }).click();
  await picture(page, 'slo-form');
  await button(page, 'Create').click();
  await shows(page, /finish within 500ms[^]*No data/);
  await picture(page, 'slo-service');
}

async function createForMonitor(page, base) {
  await page.goto(base + '/uptime');
  await button(page, 'New monitor').first().click();
  await page.getByLabel('URL').fill(base + '/-/ready');
  await button(page, 'Create alarm').click();
  await button(page, 'New SLO').click();
  await button(page, 'Create').click();
  await shows(page, /99\.5 % uptime over 30 days[^]*(No data|budget left)/);
  await picture(page, 'slo-monitor');
}

export const journeys = [
  {
    name: 'SLOs: the form works with its defaults, and the list edits and deletes',
    run: async ({ browser }) => {
      const server = await startBinary([]);
      try {
        await storeRequests(server.base);
        const w = await watched(browser, server.base),
          { page } = w;
        await signIn(page, server);
        await createForService(page, server.base);
        await createForMonitor(page, server.base);
        await page.goto(server.base + '/slos');
        await button(page, 'Edit checkout production availability').click();
        await page.getByRole('textbox', { name: 'Objective in %' }).fill('99.99');
        await button(page, 'Save').click();
        await shows(page, /Budget exhausted/);
        assert.deepEqual(await unspoken(page), []);
        await button(page, 'Delete checkout production latency').click();
        await button(page, 'Delete SLO').click();
        await until('two SLOs', async () => (await page.locator('.slos li').count()) === 2);
        await page.setViewportSize({ width: 390, height: 800 });
        await picture(page, 'slo-phone');
        await noSideways(page, 'SLOs');
        await w.done();
      } finally {
        await server.stop();
      }
    },
  },
];
