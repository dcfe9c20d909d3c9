// Journeys of charts and the Metrics page with several hosts: what is picked, named, filtered, shown alone, and taken away.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import {
  needsRealServer,
  noSideways,
  path,
  picture,
  text,
  unspoken,
  until,
  watched,
} from './tools.mjs';

// They bring their own samples, which the development server does not take.
const journey = (name, run) => ({
  name,
  run: (o) => {
    needsRealServer(o.server);
    return run(o);
  },
});
const STORED_MS = 60_000,
  HOSTS = ['edge-1:9100', 'edge-2:9100', 'edge-3:9100'];

/** An hour of one a minute: a counter and a histogram of three hosts. */
async function feed(server) {
  const now = Math.floor(Date.now() / 60_000) * 60,
    lines = ['# TYPE trips_total counter', '# TYPE trip_seconds histogram'];
  for (let t = now - 3600; t <= now; t += 60)
    HOSTS.forEach((instance, i) => {
      const n = (t - now + 3600) * (i + 1) ** 3,
        of = `instance="${instance}",job="trips"${i ? ',fleet="north"' : ''}`;
      lines.push(`trips_total{${of}} ${n} ${t * 1000}`);
      for (const [le, part] of [
        ['0.1', 0.5],
        ['1', 0.9],
        ['+Inf', 1],
      ])
        lines.push(`trip_seconds_bucket{${of},le="${le}"} ${n * part} ${t * 1000}`);
      lines.push(`trip_seconds_sum{${of}} ${n * 0.2} ${t * 1000}`);
      lines.push(`trip_seconds_count{${of}} ${n} ${t * 1000}`);
    });
  const r = await fetch(server.base + '/api/v1/import/prometheus', {
    method: 'POST',
    body: lines.join('\n') + '\n',
  });
  assert.ok(r.ok, `import: ${r.status}`);
}
const rows = (page) => page.locator('.legend-t tbody tr');
const shownNames = async (page) =>
  (await rows(page).locator('.name-c').allInnerTexts()).map((t) => t.replace(/\s+/g, ''));
const topOfAxis = (page) =>
  page
    .locator('.uplot canvas')
    .first()
    .evaluate((c) => c.toDataURL().length);

export const journeys = [
  journey(
    'a histogram is one entry, can be picked, and completes to real names',
    async ({ browser, server }) => {
      await feed(server);
      const w = await watched(browser, server.base);
      await w.page.goto(server.base + '/metrics');
      await until(
        'the entry',
        async () => {
          await w.page.getByLabel('Find a metric').fill('trip_seconds');
          return (await w.page.locator('[role=treeitem]').count()) === 1;
        },
        STORED_MS,
      );
      await w.page.locator('[role=treeitem]').click();
      await until('its quantile is asked', () =>
        /trip_seconds_bucket%5B|trip_seconds_bucket\[/.test(w.page.url()),
      );
      await until('values', async () => (await rows(w.page).count()) === 1, STORED_MS);
      assert.doesNotMatch(decodeURIComponent(w.page.url()), /_bucket_bucket|_count_bucket/);
      await w.page.locator('.qb textarea, .qb .cm-content').first().click();
      await until('the editor', () => w.page.locator('.qb .cm-content').count());
      await w.page.locator('.qb .cm-content').focus();
      await w.page.keyboard.press('Control+A');
      await w.page.keyboard.type('trip_sec');
      await until(
        'names are offered',
        async () => (await w.page.locator('.cm-tooltip-autocomplete li').count()) >= 3,
      );
      const offered = await w.page
        .locator('.cm-tooltip-autocomplete .cm-completionLabel')
        .allInnerTexts();
      assert.deepEqual(offered.filter((n) => n.startsWith('trip_')).sort(), [
        'trip_seconds_bucket',
        'trip_seconds_count',
        'trip_seconds_sum',
      ]);
      await w.done();
    },
  ),

  journey(
    'series are named by their host; one is singled out, one hidden, and the axis follows',
    async ({ browser, server }) => {
      await feed(server);
      const w = await watched(browser, server.base);
      await w.page.goto(server.base + '/metrics?q=trips_total');
      await until('three series', async () => (await rows(w.page).count()) === 3, STORED_MS);
      assert.deepEqual((await shownNames(w.page)).sort(), HOSTS);
      const all = await topOfAxis(w.page);
      await rows(w.page).filter({ hasText: 'edge-1' }).locator('.row-b').click();
      await until('it is alone', () => /sel=\w+/.test(path(w.page)));
      assert.equal(await w.page.locator('.legend-t tr.off').count(), 2);
      await until('the chart has changed', async () => (await topOfAxis(w.page)) !== all);
      await rows(w.page).filter({ hasText: 'edge-1' }).locator('.row-b').click();
      await until('all again', () => !path(w.page).includes('sel='));
      await rows(w.page).filter({ hasText: 'edge-3' }).hover();
      await w.page.getByRole('button', { name: /^Hide edge-3/ }).click();
      await until('one is hidden', () => /hide=\w+/.test(path(w.page)));
      assert.equal(await w.page.locator('.legend-t tr.off').count(), 1);
      await w.page.getByRole('button', { name: 'All', exact: true }).click();
      await until('none is', () => !path(w.page).includes('hide='));
      assert.deepEqual(await unspoken(w.page), []);
      await picture(w.page, 'metrics-hosts-dark');
      await w.done();
    },
  ),

  journey('every button of a chart is in reach on a small laptop', async ({ browser, server }) => {
    await feed(server);
    for (const [width, height] of [
      [1280, 720],
      [1366, 768],
      [1440, 900],
    ]) {
      const w = await watched(browser, server.base, {
        context: { viewport: { width, height } },
      });
      await w.page.goto(server.base + '/metrics?q=trips_total');
      await until('the chart', async () => (await rows(w.page).count()) === 3, STORED_MS);
      const reach = async () => {
        const out = await w.page.evaluate(() =>
          [...document.querySelectorAll('.pane .panel > header :is(button, a)')]
            .filter((b) => b.checkVisibility())
            .map((b) => {
              const r = b.getBoundingClientRect(),
                pane = b.closest('.pane').getBoundingClientRect();
              return r.right > pane.right || r.left < pane.left
                ? b.textContent.trim() || b.ariaLabel
                : '';
            })
            .filter(Boolean),
        );
        assert.deepEqual(out, [], `out of reach at ${width}`);
      };
      await reach();
      assert.equal(await w.page.locator('.side.right').count(), 0, 'no column without a selection');
      const b = await w.page.locator('.u-over').boundingBox();
      await w.page.mouse.move(b.x + b.width * 0.4, b.y + 40);
      await w.page.mouse.down();
      await w.page.mouse.move(b.x + b.width * 0.7, b.y + 40, { steps: 5 });
      await w.page.mouse.up();
      await until('what moves along', () => w.page.locator('.side.right').count());
      await reach();
      await noSideways(w.page, `/metrics at ${width}`);
      await w.done();
    }
  }),

  journey(
    'a filter in the search bar filters charts and dashboards',
    async ({ browser, server }) => {
      await feed(server);
      const w = await watched(browser, server.base);
      await w.page.goto(server.base + '/metrics?q=trips_total');
      await until('three series', async () => (await rows(w.page).count()) === 3, STORED_MS);
      await w.page.keyboard.press('Control+K');
      await w.page.getByRole('combobox').fill('instance=edge-2:9100');
      await w.page.keyboard.press('Enter');
      await w.page.keyboard.press('Escape');
      await until('one series', async () => (await rows(w.page).count()) === 1);
      assert.match(path(w.page), /q=trips_total(&|$)/, 'the query stays as it was written');
      await w.page.goto(server.base + '/dash/starter-host?f=instance:nowhere');
      await until(
        'panels say why they are empty',
        async () =>
          /No data matches instance=nowhere/.test(await w.page.locator('main').innerText()),
        STORED_MS,
      );
      await w.done();
    },
  ),

  journey('one tooltip, and none when the pointer is gone', async ({ browser, server }) => {
    const w = await watched(browser, server.base);
    await w.page.goto(server.base + '/dash/starter-host?t=now-1m..now');
    await until(
      'charts',
      async () => (await w.page.locator('.dp .u-over').count()) >= 3,
      STORED_MS,
    );
    const over = w.page.locator('.dp .u-over').first();
    await until(
      'a tooltip',
      async () => {
        const b = await over.boundingBox();
        await w.page.mouse.move(b.x + b.width * 0.9, b.y + 20);
        await w.page.mouse.move(b.x + b.width * 0.92, b.y + 22);
        return (await w.page.locator('.tip').count()) > 0;
      },
      STORED_MS,
    );
    assert.equal(await w.page.locator('.tip').count(), 1);
    await w.page.mouse.move(5, 5);
    await until('none is left', async () => (await w.page.locator('.tip').count()) === 0);
    await w.done();
  }),

  journey('values as CSV, a chart as a picture', async ({ browser, server }) => {
    await feed(server);
    const w = await watched(browser, server.base);
    await w.page.goto(server.base + '/metrics?q=trips_total');
    await until('three series', async () => (await rows(w.page).count()) === 3, STORED_MS);
    const save = async (name) => {
      await w.page.getByRole('button', { name: 'Copy or save this chart' }).click();
      const [file] = await Promise.all([
        w.page.waitForEvent('download'),
        w.page.getByRole('button', { name }).click(),
      ]);
      return [file.suggestedFilename(), await readFile(await file.path())];
    };
    const [csvName, csv] = await save('Save as CSV');
    assert.equal(csvName, 'trips-total.csv');
    const lines = csv.toString().trimEnd().split('\r\n');
    assert.match(lines[0], /^\ufefftime,"trips_total\{/);
    assert.ok(lines.length > 50 && lines.every((l) => l.split(',').length >= 4));
    const [pngName, png] = await save(/PNG/);
    assert.equal(pngName, 'trips-total.png');
    assert.equal(png.subarray(1, 4).toString(), 'PNG');
    await w.done();
  }),

  journey('time: ends on its day, another zone, another pace', async ({ browser, server }) => {
    const w = await watched(browser, server.base, {
      context: { timezoneId: 'Europe/Berlin' },
    });
    await w.page.goto(server.base + '/metrics?q=vector(1)');
    await until('the page', () => w.page.locator('.u-over').count(), STORED_MS);
    await w.page.keyboard.press('t');
    await w.page.getByLabel('Time range expression').fill('yesterday 14:00 to 16:00');
    await w.page.keyboard.press('Enter');
    await until('two hours', async () => /\w{3} 14:00 – 16:00/.test(await text(w.page, '.top')));
    await w.page.keyboard.press('t');
    await w.page.getByLabel('Time zone').selectOption('UTC');
    await until('in UTC', async () => /UTC/.test(await text(w.page, '.top')));
    await until('the page again', () => w.page.locator('.u-over').count(), STORED_MS);
    await w.page.getByRole('button', { name: 'Refresh interval' }).click();
    await w.page.getByRole('button', { name: /^Every 30/ }).click();
    await until('in the address', () => path(w.page).includes('refresh=30s'));
    await w.done();
  }),

  journey(
    'a part of the small charts of Home is chosen with the mouse, and given back',
    async ({ browser, server }) => {
      const w = await watched(browser, server.base);
      await w.page.goto(server.base + '/');
      const chart = w.page.locator('.mini canvas').nth(1);
      await until('the charts', () => chart.count(), STORED_MS);
      await until(
        'a part of the time',
        async () => {
          const b = await chart.boundingBox();
          await w.page.mouse.move(b.x + b.width * 0.3, b.y + 20);
          await w.page.mouse.down();
          await w.page.mouse.move(b.x + b.width * 0.9, b.y + 20, { steps: 4 });
          await w.page.mouse.up();
          return /t=\d{13}\.\.\d{13}/.test(path(w.page));
        },
        STORED_MS,
      );
      await chart.dblclick();
      await until('the usual time', () => !path(w.page).includes('t='));
      await w.done();
    },
  ),

  journey('rates of samples that come once a minute are drawn', async ({ browser, server }) => {
    await feed(server);
    for (const window of ['$__rate_interval', '$__interval']) {
      const w = await watched(browser, server.base);
      const add = encodeURIComponent(`rate(trips_total[${window}])`);
      await w.page.goto(`${server.base}/dash/new?t=now-30m..now&add=${add}`);
      await until(
        `three series with ${window}`,
        async () => (await w.page.locator('.board .dp-legend li').count()) === 3,
        STORED_MS,
      );
      await w.done();
    }
  }),
];
