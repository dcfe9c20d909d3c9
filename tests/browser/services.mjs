// Services: the graph of calls, its table, what is known of one, and a service's page with its trends.
import assert from 'node:assert/strict';
import { startMock } from '../../web/dev/mock.mjs';
import { sendTraces, shopTraces } from '../../web/dev/shop_traces.mjs';
import { noSideways, picture, text, unspoken, until, watched } from './tools.mjs';

const STORED_MS = 60_000;
const CALLS = '[aria-labelledby="sc"] tbody tr';
const nodes = (page) => page.locator('.graph .node');

export const journeys = [
  {
    name: 'Services: graph, keys, drawer, table and a service with its trends',
    mock: true,
    run: async ({ browser }) => {
      const m = await startMock({});
      try {
        const w = await watched(browser, m.base);
        const p = w.page;
        await p.goto(m.base + '/services');
        await until('the graph', async () => (await nodes(p).count()) === 14);
        assert.match(await text(p, '.head'), /9 services, 5 external, 16 connections/);
        await p.locator('[data-node="payment"]').click();
        await until('who calls it', async () =>
          /Inbound calls[\s\S]*checkout/.test(await text(p, '.drawer')),
        );
        assert.match(await text(p, '.drawer'), /cardnet[\s\S]*9\.8/);
        await until('its operations', async () => /Authorise/.test(await text(p, '.drawer')));
        assert.deepEqual(await unspoken(p), [], 'for a screen reader');
        await picture(p, 'services-dark');
        // Arrows walk over the graph.
        await p.locator('[data-node="payment"]').focus();
        await p.keyboard.press('ArrowLeft');
        await p.keyboard.press('Enter');
        await until(
          'another node is chosen',
          async () => !/^payment/.test(await text(p, '.drawer')),
        );
        await p.getByRole('button', { name: 'Close' }).click();
        await p.getByRole('radio', { name: 'Table' }).click();
        await until(
          'the table',
          async () => (await p.locator('.services-t tbody tr').count()) === 13,
        );
        await p.getByRole('button', { name: 'Error rate' }).click();
        await until('the worst first', async () =>
          /cardnet/.test(await text(p, '.services-t tbody tr')),
        );
        await p.getByLabel('Find a service').fill('pay');
        await until('one row', async () => (await p.locator('.services-t tbody tr').count()) === 1);
        await p.getByRole('link', { name: 'payment' }).click();
        await until('three charts', async () => (await p.locator('.trends3 .uplot').count()) === 3);
        assert.match(p.url(), /\/services\/payment/);
        await p.getByRole('link', { name: 'Requests', exact: true }).click();
        await until('operations', async () => (await p.locator('.ops-t tbody tr').count()) === 4);
        assert.match(
          await p.locator('.feed a[href*="/traces/"]').first().getAttribute('href'),
          /\/traces\/[0-9a-f]{32}$/,
          'an example leads to its trace',
        );
        await until('calls by operation', async () => (await p.locator(CALLS).count()) === 2);
        await p.getByRole('button', { name: 'Capture' }).click();
        await until('one operation', async () => /op=Capture/.test(p.url()));
        await until('its callers', async () => (await p.locator(CALLS).count()) === 1);
        assert.match(await text(p, CALLS), /checkout: PlaceOrder\s+payment: Capture/);
        assert.deepEqual(await unspoken(p), [], 'for a screen reader');
        await picture(p, 'service-dark');
        await w.done();
        const narrow = await watched(browser, m.base, { narrow: true });
        for (const path of ['/services', '/services?view=table', '/services/payment']) {
          await narrow.page.goto(m.base + path);
          await until('the page', async () => /payment/.test(await text(narrow.page, 'main')));
          await noSideways(narrow.page, `${path} at 390 px`);
        }
        await narrow.done();
        const light = await watched(browser, m.base, { light: true });
        await light.page.goto(m.base + '/services');
        await until('the graph', async () => (await nodes(light.page).count()) === 14);
        await picture(light.page, 'services-light');
        await light.done();
      } finally {
        await m.stop();
      }
    },
  },
  {
    name: 'Services: who sends traces is there without set-up',
    run: async ({ browser, server }) => {
      const w = await watched(browser, server.base);
      if (server.real) {
        const now = Date.now();
        await sendTraces(
          server.base,
          // other traces than those of the journeys that follow
          shopTraces({ count: 50, fromMs: now - 60_000, toMs: now - 1000, seed: 8 }),
        );
      }
      await w.page.goto(server.base + '/services');
      await until('the graph', async () => (await nodes(w.page).count()) > 3, STORED_MS);
      await w.page.getByRole('radio', { name: 'Table' }).click();
      await w.page.locator('.services-t tbody a[href^="/services/"]').first().click();
      await until(
        'its charts',
        async () => (await w.page.locator('.trends3 .uplot').count()) === 3,
      );
      await w.page.getByRole('link', { name: 'Requests', exact: true }).click();
      await until('an example trace', () => w.page.locator('.feed a[href*="/traces/"]').count());
      await w.done();
    },
  },
];
