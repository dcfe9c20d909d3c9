// The targets page: of a healthy list, of an empty server, and of any server.
import assert from 'node:assert/strict';
import { startMock } from '../../web/dev/mock.mjs';
import { noSideways, picture, text, unspoken, until, watched } from './tools.mjs';

const rows = (page) => page.locator('.tg tbody tr:not(.tg-e):not(.tg-d)');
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
  mock(
    'Targets: what is down stands first with its reason, opens, filters and leads to its series',
    {},
    async (w, m, browser) => {
      await w.page.goto(m.base + '/targets');
      await until('the rows', async () => (await rows(w.page).count()) === 9);
      assert.match(await text(w.page, '.head'), /2 DOWN/);
      assert.match(await text(w.page, '.head'), /7 of 9 targets up, 2 down, in 3 jobs/);
      assert.match(await rows(w.page).first().innerText(), /down[\s\S]*edge-3:9100/);
      assert.match(await text(w.page, '.tg-e'), /Connection refused/);
      await picture(w.page, 'targets-dark');
      await rows(w.page).first().locator('.tg-b').click();
      await until('the details', async () =>
        /Before relabeling/.test(await text(w.page, '.tg-more')),
      );
      assert.match(w.page.url(), /sel=/);
      assert.deepEqual(await unspoken(w.page), [], 'for a screen reader');
      await picture(w.page, 'targets-open-dark');
      await w.page.getByLabel('Find a target').fill('db-1');
      await until('one row', async () => (await rows(w.page).count()) === 1);
      await w.page.getByLabel('Find a target').fill('');
      await w.page.getByRole('radio', { name: 'Unhealthy' }).click();
      await until('those that are down', async () => (await rows(w.page).count()) === 2);
      await w.page.getByRole('radio', { name: 'Dropped' }).click();
      await until('the dropped one', async () => /edge-9:9100/.test(await text(w.page, 'main')));
      await w.page.getByRole('radio', { name: 'All' }).click();
      await w.page.locator('.tg a.link').nth(1).click();
      await until(
        'its series',
        async () =>
          w.page.url().includes('/metrics') &&
          decodeURIComponent(w.page.url()).includes('job="node"'),
      );
      const light = await watched(browser, m.base, { light: true });
      await light.page.goto(m.base + '/targets');
      await until('the rows', async () => (await rows(light.page).count()) === 9);
      await picture(light.page, 'targets-light');
      await light.done();
      const narrow = await watched(browser, m.base, { narrow: true });
      await narrow.page.goto(m.base + '/targets');
      await until('the cards', async () => (await narrow.page.locator('.card').count()) === 9);
      await noSideways(narrow.page, 'Targets at 390 px');
      await picture(narrow.page, 'targets-390');
      await narrow.done();
    },
  ),
  mock(
    'Targets: the form validates addresses, and an exporter that was found is added with a click',
    { empty: true },
    async (w, m) => {
      const p = w.page;
      await p.goto(m.base + '/targets?new=1');
      await until('a way to sign in', () =>
        p.locator('main').getByRole('button', { name: 'Sign in' }).count(),
      );
      await p.locator('main').getByRole('button', { name: 'Sign in' }).click();
      await p.getByLabel('Username', { exact: true }).fill('ana');
      await p.getByLabel('Password').fill('bell');
      await p.locator('dialog').getByRole('button', { name: 'Sign in' }).click();
      const form = p.getByRole('form', { name: 'New scrape job' });
      await form.getByPlaceholder('tower-1:9100').fill('tower-1');
      await until('why not', async () => /has no port/.test(await form.innerText()));
      assert.ok(await form.getByRole('button', { name: 'Add' }).isDisabled());
      await form.getByPlaceholder('tower-1:9100').fill('tower-1:9100\ntower-2:9100');
      await form.getByRole('button', { name: 'Add' }).click();
      await until('both are scraped', async () => (await rows(p).count()) === 2);
      assert.match(await text(p, 'section[aria-labelledby=fx]'), /Redis[\s\S]*127.0.0.1:9121/);
      await picture(p, 'targets-own-dark');
      await p.getByRole('button', { name: 'Scrape Redis (redis_exporter)' }).click();
      await until('it is one of them', async () => (await rows(p).count()) === 3);
      assert.deepEqual(await unspoken(p), [], 'for a screen reader');
    },
  ),
  mock('Targets: an empty server says how to begin', { empty: true }, async (w, m) => {
    await w.page.goto(m.base + '/targets');
    await until('the words', async () => /No scrape targets yet/.test(await text(w.page, 'main')));
    assert.match(await text(w.page, 'main'), /belfry serve --scrape/);
    await picture(w.page, 'targets-empty-dark');
  }),
];
