// The storage forecast and the retention settings.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { startBinary } from './server.mjs';
import { noSideways, picture, signIn, text, until, watched } from './tools.mjs';

const DAY_MS = 86_400_000;
const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const shows = (page, pattern) =>
  until(String(pattern), async () => pattern.test(await text(page, 'body')));

async function pushDays(server, days) {
  const values = days.flatMap((day) =>
    Array.from({ length: 200 }, (_, i) => [
      `${Date.now() - day * DAY_MS - i}000000`,
      randomBytes(1000).toString('hex'),
    ]),
  );
  const response = await fetch(server.base + '/loki/api/v1/push', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ streams: [{ stream: { service_name: 'web' }, values }] }),
  });
  assert.equal(response.status, 204);
}

async function editRetention(browser, server) {
  const report = async () => (await fetch(server.base + '/api/v1/belfry/storage')).json(),
    oldestDays = async () =>
      Math.round(
        (Date.now() - (await report()).stores.find((one) => one.id === 'logs').oldest_ms) / DAY_MS,
      );
  await pushDays(server, [20, 5, 3, 0]);
  await until('compaction', async () => {
    const preview = await fetch(server.base + '/api/v1/belfry/storage/preview?retention=10d');
    return (await preview.json()).stores.some((one) => one.excess_bytes > 0);
  });
  const { page, done } = await watched(browser, server.base, { expect: [/400/] });
  await page.goto(server.base + '/status');
  await page.getByRole('link', { name: 'Retention settings' }).click();
  await shows(page, /only an administrator can change it/);
  assert.equal(await page.getByRole('button', { name: 'Edit…' }).count(), 0);

  await signIn(page, server);
  await page.goto(server.base + '/settings?tab=storage');
  const edit = async (retention, budget) => {
    await press(page, 'Edit…');
    await page.getByLabel('Retention period').fill(retention);
    await page.getByLabel('Disk budget').fill(budget);
    await press(page, 'Save');
  };
  await press(page, 'Edit…');
  assert.ok(await page.getByRole('button', { name: 'Save', exact: true }).isDisabled());
  await press(page, 'Cancel');
  await edit('10 days', 'plenty');
  await shows(page, /disk budget: .*a size like/);
  await press(page, 'Cancel');
  await edit('10 days', '20 MB');
  await shows(page, /This deletes about .* of logs now/);
  await picture(page, 'storage-confirmation');
  await press(page, 'Cancel');
  assert.equal((await report()).retention_ms, 90 * DAY_MS);
  assert.equal(await oldestDays(), 20);

  await edit('10 days', '20 MB');
  await press(page, 'Save and delete');
  await until('the oldest day expires', async () => (await oldestDays()) === 5);
  await shows(page, /10 days[^]*20(\.0)?\sMB[^]*Days that fit[^]*about \d+ days/);
  await picture(page, 'storage');
  await edit('1y', '');
  await shows(page, /365 days[^]*None/);
  await page.setViewportSize({ width: 390, height: 844 });
  await noSideways(page, 'storage');
  await picture(page, 'storage-phone');
  await page.goto(server.base + '/settings?tab=audit');
  await shows(page, /update\s+retention/i);
  await done();
}

export const journeys = [
  {
    name: 'storage: an administrator sees the forecast and confirms a shorter retention',
    async run({ browser }) {
      const server = await startBinary([
        '--set',
        'logs.seal_interval=1s',
        '--set',
        'logs.fold_interval=1s',
      ]);
      try {
        await editRetention(browser, server);
      } finally {
        await server.stop();
      }
    },
  },
];
