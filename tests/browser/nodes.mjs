// The page of nodes: a healthy cluster, one that has lost a node, and a server that is alone.
import assert from 'node:assert/strict';
import { startMock } from '../../web/dev/mock.mjs';
import { noSideways, picture, signIn, text, unspoken, until, watched } from './tools.mjs';

const rows = (page) => page.locator('.nodes-t tbody tr');
const mock = (name, options, run) => ({
  name,
  mock: true,
  run: async ({ browser }) => {
    const m = await startMock(options);
    try {
      const w = await watched(browser, m.base);
      await run(w, m, browser);
      await w.done();
    } finally {
      await m.stop();
    }
  },
});

export const journeys = [
  mock('Nodes: who leads, and what the loss of each means', {}, async (w, m, browser) => {
    const p = w.page;
    await signIn(p, m);
    await p.goto(m.base + '/nodes');
    await until('the rows', async () => (await rows(p).count()) === 3);
    assert.match(
      await text(p, '.head'),
      /3 nodes up, tower-1 is the leader\. The cluster tolerates 1 node failure/,
    );
    assert.match(
      await rows(p).nth(1).innerText(),
      /10\.0\.0\.2:2353[\s\S]*the other nodes keep quorum/,
    );
    assert.deepEqual(await unspoken(p), [], 'for a screen reader');
    await picture(p, 'nodes-dark');
    const narrow = await watched(browser, m.base, { narrow: true });
    await narrow.page.goto(m.base + '/nodes');
    await until('the cards', async () => (await narrow.page.locator('.card').count()) === 3);
    await noSideways(narrow.page, 'Nodes at 390 px');
    await picture(narrow.page, 'nodes-390');
    await narrow.done();
  }),
  mock(
    'Nodes: each shard has its owner, lag and checkpoint',
    { sharded: true },
    async (w, m, browser) => {
      const narrow = await watched(browser, m.base, { narrow: true });
      await signIn(w.page, m);
      await w.page.goto(m.base + '/nodes');
      await w.page.getByRole('region', { name: 'Shards' }).waitFor();
      await narrow.page.context().addCookies(await w.page.context().cookies());
      for (const [name, page] of [
        ['dark', w.page],
        ['390', narrow.page],
      ]) {
        await page.goto(m.base + '/nodes');
        const shards = await page.getByRole('region', { name: 'Shards' }).innerText();
        assert.match(
          shards,
          /2 of 3 serving[\s\S]*HTTP 503[\s\S]*tower-2[\s\S]*12 records[\s\S]*2 ?m[\s\S]*unassigned/,
        );
        assert.deepEqual(await unspoken(page), [], 'for a screen reader');
        assert.match(await page.locator('.page .head').innerText(), /SHARDS DEGRADED/);
        await noSideways(page, 'Shards');
        await picture(page, 'shards-' + name);
      }
      await narrow.done();
    },
  ),
  mock('Nodes: a lost node is named with its reason', { lost: true }, async (w, m) => {
    await w.page.goto(m.base + '/nodes');
    await until('the rows', async () => (await rows(w.page).count()) === 3);
    assert.match(await text(w.page, '.head'), /1 DOWN[\s\S]*2 of 3 nodes up/);
    assert.match(await rows(w.page).nth(2).innerText(), /Connection refused/);
    await picture(w.page, 'nodes-lost-dark');
  }),
  mock(
    'Nodes: a server that is alone says how to start a cluster',
    { alone: true },
    async (w, m) => {
      await w.page.goto(m.base + '/nodes');
      await until('the words', async () => /Single node/.test(await text(w.page, 'main')));
      assert.match(await text(w.page, 'main'), /--cluster-secret-file/);
      await picture(w.page, 'nodes-alone-dark');
    },
  ),
];
