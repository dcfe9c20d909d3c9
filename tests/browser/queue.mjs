// The queue: topics, who reads them, and the newest records of one.
import assert from 'node:assert/strict';
import {
  needsRealServer,
  noSideways,
  picture,
  signIn,
  text,
  unspoken,
  until,
  watched,
} from './tools.mjs';

const HOSTILE = '<img src=x onerror=alert(1)>';

async function write(base) {
  const answer = await fetch(base + '/api/v1/belfry/queue/topics/tills/records', {
    method: 'POST',
    body: JSON.stringify([
      { key: 'a', value: HOSTILE },
      { key: 'a', value: { paid: true } },
      { key: 'b', value_base64: '/wA=' },
    ]),
  });
  assert.equal(answer.status, 200);
}

export const journeys = [
  {
    name: 'Queue: a topic, its partitions and its newest records as text, JSON and bytes',
    run: async ({ browser, server }) => {
      needsRealServer(server);
      const w = await watched(browser, server.base);
      await write(server.base);
      await signIn(w.page, server);
      await w.page.goto(server.base + '/queue');
      await until('the topic', async () => /tills/.test(await text(w.page, 'main')));
      assert.deepEqual(await unspoken(w.page), [], 'for a screen reader');
      await picture(w.page, 'queue-dark');
      await w.page.goto(server.base + '/search');
      await w.page.locator('main [role=combobox]').fill('tills');
      await w.page.getByRole('option', { name: /^tills\s*topic/ }).waitFor();
      await w.page.goto(server.base + '/queue');
      await w.page.getByRole('link', { name: 'tills' }).click();
      await until('its records', async () => /onerror/.test(await text(w.page, 'main')));
      await until('its offsets', async () =>
        /Start offset\s+End offset/.test(await text(w.page, 'main')),
      );
      await w.page.getByRole('radio', { name: 'JSON' }).click();
      await until('JSON in lines', async () => /"paid": true/.test(await text(w.page, 'main')));
      await w.page.getByRole('radio', { name: 'Hex' }).click();
      await until('bytes', async () => /ff 00/.test(await text(w.page, 'main')));
      await picture(w.page, 'queue-topic-dark');
      await w.page.getByRole('radio', { name: 'Text' }).click();
      await w.page.getByRole('searchbox', { name: 'Search records' }).fill('paid');
      await w.page.keyboard.press('Enter');
      await until('only the match', async () => {
        const shown = await text(w.page, 'main');
        return /paid/.test(shown) && !/onerror/.test(shown);
      });
      await fetch(server.base + '/api/v1/belfry/queue/groups/billing/positions', {
        method: 'POST',
        body: JSON.stringify({ positions: [{ topic: 'tills', offset: 1 }] }),
      });
      await w.page.getByRole('button', { name: 'Reset offsets' }).click();
      await w.page.getByRole('button', { name: 'Reset', exact: true }).click();
      await until('the reset', async () =>
        /Offsets of billing reset/.test(await text(w.page, 'body')),
      );
      const lag = w.page.getByRole('region', { name: 'Consumer lag' });
      assert.match(
        await lag.getByRole('link', { name: 'Alarm on this' }).getAttribute('href'),
        /kafka_consumergroup_lag/,
      );
      await w.done();

      const narrow = await watched(browser, server.base, { narrow: true, light: true });
      await narrow.page.goto(server.base + '/queue/tills');
      await until('its records', async () => /onerror/.test(await text(narrow.page, 'main')));
      await noSideways(narrow.page);
      await picture(narrow.page, 'queue-topic-390');
      await narrow.done();
    },
  },
];
