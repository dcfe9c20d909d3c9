// The search for traces and the page of one trace, by mouse and by keys, with the traces of a made-up shop.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { startMock } from '../../web/dev/mock.mjs';
import { attributes, ns, sendTraces, shopTraces } from '../../web/dev/shop_traces.mjs';
import {
  drawn,
  needsRealServer,
  noSideways,
  path,
  picture,
  text,
  unspoken,
  until,
  watched,
} from './tools.mjs';

const journey = (name, run) => ({ name: 'Traces: ' + name, run });
const HOUR_MS = 3_600_000;
let sent;
/** The shop's traces of the last hour, sent once; the development server has its own. */
const filled = (server) =>
  (sent ??= server.real
    ? sendTraces(
        server.base,
        shopTraces({ count: 1500, fromMs: Date.now() - HOUR_MS + 90_000, toMs: Date.now() - 5000 }),
      )
    : Promise.resolve());
const rows = (page) => page.locator('.tr-list tbody tr');
const spans = (page) => page.locator('.wrow');

/** A trace of the shop with errors, by the API. */
async function failedTrace(page, base) {
  const now = Date.now() / 1000,
    r = await page.request.get(
      `${base}/api/v1/belfry/traces?sort=errors&limit=1&start=${now - 3600}&end=${now}`,
    );
  return (await r.json()).traces[0];
}
/** Opens spans from a file, which no server has to accept. */
async function openSpans(page, base, list, name = 'made.json') {
  await page.goto(base + '/traces/file');
  await until('the page of files', () => page.locator('input[type=file]').count());
  const body = {
    resourceSpans: list.map((s) => ({
      resource: { attributes: attributes({ 'service.name': s.service ?? 'web' }) },
      scopeSpans: [
        {
          spans: [
            {
              traceId: 'ab'.repeat(16),
              spanId: s.id,
              parentSpanId: s.parent ?? '',
              name: s.name ?? 'work',
              kind: s.kind ?? 1,
              startTimeUnixNano: ns(s.at),
              endTimeUnixNano: ns(s.at + s.took),
              attributes: attributes(s.with ?? {}),
              status: {},
            },
          ],
        },
      ],
    })),
  };
  await page.locator('input[type=file]').setInputFiles({
    name,
    mimeType: 'application/json',
    buffer: Buffer.from(JSON.stringify(body)),
  });
  await until('the spans', () => spans(page).count());
}
const id = (n) => n.toString(16).padStart(16, '0');

export const journeys = [
  journey(
    'the search opens on content; filters and TraceQL say the same',
    async ({ browser, server }) => {
      await filled(server);
      // The query with a mistake in it is answered with 400, which the browser reports.
      const w = await watched(browser, server.base, { expect: [/status of 400/] }),
        p = w.page;
      await p.goto(server.base + '/traces');
      await until('rows', async () => (await rows(p).count()) === 50);
      await until('the picture', () => p.locator('.dur canvas').count());
      assert.match(await text(p, '.head'), /[\d,]+ traces, \d+ with errors/);
      assert.deepEqual(await unspoken(p), [], 'for a screen reader');
      await picture(p, 'traces-dark');

      const box = p.getByLabel('Add a filter');
      await box.fill('error');
      await box.press('Enter');
      await until('only those with errors', async () => (await rows(p).count()) < 50);
      assert.equal(new URL(p.url()).searchParams.get('q'), '{ status = error }');
      await box.fill('service=payment');
      await box.press('Enter');
      await until('two chips', async () => (await p.locator('.tq .chip').count()) === 2);
      await p.getByRole('radio', { name: 'TraceQL' }).click();
      assert.equal(
        await p.getByLabel('TraceQL', { exact: true }).last().inputValue(),
        '{ status = error && resource.service.name = "payment" }',
      );
      await picture(p, 'traces-filtered-dark');
      if (server.real) {
        await p.locator('.tq input').fill('{ status = }');
        await p.locator('.tq input').press('Enter');
        await until('what is wrong with it', async () =>
          /1:12|parse error/.test(await text(p, '.tr-list')),
        );
      }
      await p.goto(server.base + '/traces');
      await until('rows', async () => (await rows(p).count()) === 50);
      await p.getByRole('button', { name: 'Duration' }).click();
      await until('the longest first', () => path(p).includes('sort=duration'));
      await until('in seconds', async () => /\d\s?s$/.test(await rows(p).first().innerText()));
      await p.getByRole('button', { name: 'Show more' }).click();
      await until('more rows', async () => (await rows(p).count()) > 50);
      await p.getByRole('radio', { name: 'Spans' }).click();
      await until('spans', async () => /In trace/.test(await text(p, '.tr-list thead')));
      await until('of them fifty', async () => (await rows(p).count()) >= 50);
      assert.deepEqual(await unspoken(p), [], 'for a screen reader');
      await picture(p, 'traces-spans-dark');
      await w.done();
    },
  ),

  journey('a brush over the picture chooses times and durations', async ({ browser, server }) => {
    await filled(server);
    const w = await watched(browser, server.base),
      p = w.page;
    await p.goto(server.base + '/traces');
    await until('the picture', () => p.locator('.dur canvas').count());
    const before = await drawn(p, '.dur canvas'),
      b = await p.locator('.dur canvas').boundingBox();
    await p.mouse.move(b.x + b.width * 0.3, b.y + 12);
    await p.mouse.down();
    await p.mouse.move(b.x + b.width * 0.8, b.y + b.height * 0.5, { steps: 4 });
    await p.mouse.up();
    await until(
      'both in the address',
      () => /t=\d+/.test(path(p)) && /traceDuration/.test(path(p)),
    );
    await until('another picture', async () => (await drawn(p, '.dur canvas')) !== before);
    await p.goBack();
    await p.goBack();
    await until('back', () => path(p) === '/traces');
    await p.keyboard.press('v');
    await until('the same in numbers', async () =>
      /100\s?ms to 1\s?s/.test(await text(p, '.tr-pic')),
    );
    await p.keyboard.press('v');
    await w.done();
  }),

  journey('one trace by keys alone', async ({ browser, server }) => {
    await filled(server);
    const w = await watched(browser, server.base),
      p = w.page,
      t = await failedTrace(p, server.base);
    await p.goto(server.base + '/traces');
    await until('rows', () => rows(p).count());
    await p.keyboard.press('Control+k');
    await until('the palette', () => p.locator('dialog[open] [role=combobox]:focus').count());
    await p.keyboard.type(t.id.toUpperCase());
    await until('the trace is offered', async () =>
      (await text(p, '.finder-list')).toLowerCase().includes(t.id),
    );
    await p.keyboard.press('Enter');
    await until('the waterfall', async () => (await spans(p).count()) === t.spans);
    assert.equal(new URL(p.url()).pathname, '/traces/' + t.id);
    assert.match(
      await text(p, '.facts'),
      /Duration[\s\S]*Spans[\s\S]*Services[\s\S]*Critical path/,
    );
    assert.deepEqual(await unspoken(p), [], 'for a screen reader');
    await picture(p, 'trace-dark');

    await p.keyboard.press('f');
    await p.keyboard.press('j');
    await until('the second span', async () =>
      (await p.locator('.wrow.sel').getAttribute('id'))?.endsWith('-1'),
    );
    await until('its details', () => p.locator('.trace-d').count());
    await p.keyboard.press('[');
    await until('folded', async () => (await spans(p).count()) === 2);
    await p.keyboard.press(']');
    await until('unfolded', async () => (await spans(p).count()) === t.spans);
    const whole = await drawn(p, '.wf-c');
    await p.keyboard.press('w');
    await until('closer', async () => (await drawn(p, '.wf-c')) !== whole);
    await p.keyboard.press('s');
    await until('all again', async () => (await drawn(p, '.wf-c')) === whole);
    await p.keyboard.press('Control+b');
    await p.keyboard.type('exception.type=TimeoutError');
    await until('found', () => p.locator('.wrow.hit').count());
    await p.keyboard.press('Enter');
    await until('the exception', async () => /deadline exceeded/.test(await text(p, '.trace-d')));
    await p.keyboard.press('Escape');
    await picture(p, 'trace-span-dark');
    assert.deepEqual(await unspoken(p), [], 'for a screen reader');
    await p.keyboard.press('Escape');
    await until('closed', async () => (await p.locator('.trace-d').count()) === 0);
    await w.done();
  }),

  journey('flame graph, operations, others like it, two compared', async ({ browser, server }) => {
    await filled(server);
    for (const light of [false, true]) {
      const w = await watched(browser, server.base, { light }),
        p = w.page,
        theme = light ? 'light' : 'dark',
        t = await failedTrace(p, server.base);
      await p.goto(server.base + '/traces/' + t.id);
      await until('the waterfall', () => spans(p).count());
      if (light) await picture(p, 'trace-light');
      await p.getByRole('tab', { name: 'Flame graph' }).click();
      await until('the flame graph', () => p.locator('.flame canvas').count());
      await picture(p, 'trace-flame-' + theme);
      await p.getByRole('tab', { name: 'Operations' }).click();
      await until('operations', async () => /Self time/.test(await text(p, '.tt')));
      await picture(p, 'trace-operations-' + theme);
      await p.getByRole('button', { name: 'Compare with…' }).click();
      await until('others', () => p.getByRole('link', { name: 'Compare' }).count());
      await p.getByRole('link', { name: 'Compare' }).first().click();
      await until('the differences', () => p.locator('.cmp tbody tr').count());
      await noSideways(p, 'Compare');
      assert.deepEqual(await unspoken(p), [], 'for a screen reader');
      await picture(p, 'trace-compare-' + theme);
      if (light) {
        await p.goto(server.base + '/traces');
        await until('rows', () => rows(p).count());
        await until('the picture', () => p.locator('.dur canvas').count());
        await picture(p, 'traces-light');
      }
      await w.done();
    }
  }),

  journey('an example on a chart opens its trace', async ({ browser, server }) => {
    await filled(server);
    needsRealServer(server); // the development server makes no metrics of spans
    const w = await watched(browser, server.base),
      p = w.page,
      q =
        'histogram_quantile(0.95, sum by (service, le) (rate(traces_spanmetrics_latency_bucket[5m])))';
    await p.goto(`${server.base}/metrics?t=now-5m..now&refresh=5s&q=${encodeURIComponent(q)}`);
    await until('an example', () => p.locator('.note a').count(), 60_000);
    await picture(p, 'metrics-examples-dark');
    const trace = new URL(await p.locator('.note a').first().getAttribute('href'), server.base);
    await p.locator('.note a').first().click();
    await until('its span', async () => (await p.locator('.wrow.sel').count()) === 1);
    assert.equal(new URL(p.url()).pathname, trace.pathname);
    await w.done();
  }),

  journey('a saved trace opens again from its file', async ({ browser, server }) => {
    await filled(server);
    needsRealServer(server); // the development server keeps no OpenTelemetry JSON
    const w = await watched(browser, server.base),
      p = w.page,
      t = await failedTrace(p, server.base);
    await p.goto(server.base + '/traces/' + t.id);
    await until('the waterfall', () => spans(p).count());
    const before = await p.locator('.wf-win').innerText(),
      [file] = await Promise.all([
        p.waitForEvent('download'),
        p
          .getByRole('button', { name: 'Save' })
          .click()
          .then(() => p.getByRole('button', { name: 'OpenTelemetry' }).click()),
      ]);
    const bytes = readFileSync(await file.path());
    await p.goto(server.base + '/traces');
    await until('the search', () => p.locator('input[type=file]').count());
    await p
      .locator('input[type=file]')
      .setInputFiles({ name: 'kept.json', mimeType: 'application/json', buffer: bytes });
    await until('the same spans', async () => (await p.locator('.wf-win').innerText()) === before);
    assert.match(await text(p, '.head'), /kept\.json, not stored/);
    await w.done();
  }),

  journey('the first frame of the waterfall has all rows that fit', async ({ browser, server }) => {
    const w = await watched(browser, server.base, { slowMs: 500 }),
      at = Date.now() - 60_000,
      children = Array.from({ length: 23 }, (_, i) => ({
        id: id(i + 2),
        parent: id(1),
        at,
        took: 5,
      }));
    await openSpans(w.page, server.base, [{ id: id(1), at, took: 100 }, ...children]);
    assert.equal(await spans(w.page).count(), 24);
    await w.done();
  }),

  journey('spans that contradict each other are all shown', async ({ browser, server }) => {
    const w = await watched(browser, server.base),
      p = w.page,
      at = Date.now() - 60_000;
    await openSpans(p, server.base, [
      { id: id(1), at, took: 100, kind: 3 },
      { id: id(2), parent: id(1), at: at - 40, took: 50, kind: 2, service: 'cart' },
      { id: id(3), parent: id(99), at: at + 10, took: 5, name: 'lost' },
      { id: id(4), parent: id(5), at: at + 20, took: 5, name: 'a circle' },
      { id: id(5), parent: id(4), at: at + 21, took: 5, name: 'of two' },
    ]);
    assert.equal(await spans(p).count(), 5);
    assert.match(await text(p, '.tr-warn'), /Clock skew: 1 span .*2 spans have missing parents/);
    await picture(p, 'trace-broken-dark');
    await p.getByRole('button', { name: 'Show original times' }).click();
    await until('as sent', async () => /Showing original times/.test(await text(p, '.tr-warn')));
    assert.equal(await spans(p).count(), 5);

    await openSpans(p, server.base, [{ id: id(1), at: 0, took: 1 }]);
    assert.match(await text(p, '.facts'), /1970/);
    await openSpans(p, server.base, [
      {
        id: id(1),
        at,
        took: 1,
        service: '<img src=x onerror=alert(1)>',
        name: 'a'.repeat(4000),
        with: { __proto__x: '"><script>alert(1)</script>', constructor: '\u202eevil' },
      },
    ]);
    await spans(p).first().click();
    await until('its attributes', async () => /<script>/.test(await text(p, '.trace-d')));
    assert.equal(await p.locator('main script, main img').count(), 0);
    await noSideways(p, 'hostile names');
    await w.done();
  }),

  journey('10,000 spans open, fold and scroll', async ({ browser, server }) => {
    const w = await watched(browser, server.base),
      p = w.page,
      at = Date.now() - 60_000,
      n = 10_000;
    await openSpans(
      p,
      server.base,
      Array.from({ length: n }, (_, i) => ({
        id: id(i + 1),
        parent: i ? id(Math.floor((i - 1) / 5) + 1) : '',
        at: at + i / 100,
        took: (n - i) / 50,
        service: ['web', 'cart', 'payment'][i % 3],
        name: 'call ' + i,
      })),
    );
    await p.getByRole('button', { name: /collapsed, expand all/ }).click();
    await until('all are open', () => p.getByRole('button', { name: 'Collapse all' }).count());
    assert.ok((await spans(p).count()) < 80, 'only what is on screen is in the page');
    const frames = await p.evaluate(async () => {
      const box = document.querySelector('.wf'),
        out = [];
      for (let i = 0; i < 30; i++) {
        const began = performance.now();
        box.scrollTop += 4000;
        await new Promise((r) => requestAnimationFrame(() => setTimeout(r)));
        out.push(performance.now() - began);
      }
      return out.sort((a, b) => a - b);
    });
    console.log(`      a frame of 10,000 spans: ${frames[15].toFixed(0)} ms in the middle`);
    await until('far below', async () =>
      /call \d{3,}/.test(await p.locator('.wf-win').innerText()),
    );
    await p.getByLabel('Find in trace').fill('"call 9999"'.slice(1, -1));
    await until('found', () => p.getByText('1', { exact: true }).count());
    await picture(p, 'trace-10000-dark');
    await w.done();
  }),

  journey(
    '390 px: search and trace read and do not scroll sideways',
    async ({ browser, server }) => {
      await filled(server);
      const w = await watched(browser, server.base, { narrow: true }),
        p = w.page,
        t = await failedTrace(p, server.base);
      await p.goto(server.base + '/traces');
      await until('cards', () => rows(p).count());
      await until('the picture', () => p.locator('.dur canvas').count());
      await noSideways(p, 'Traces at 390 px');
      await picture(p, 'traces-dark-390');
      await p.goto(server.base + '/traces/' + t.id);
      await until('the waterfall', () => spans(p).count());
      await noSideways(p, 'a trace at 390 px');
      await picture(p, 'trace-dark-390');
      await spans(p).nth(3).click();
      await until('its details', () => p.locator('.trace-d').count());
      await noSideways(p, 'a span at 390 px');
      await picture(p, 'trace-span-dark-390');
      await p.getByRole('button', { name: 'Close span' }).click();
      await until('closed', async () => (await p.locator('.trace-d').count()) === 0);
      await w.done();
    },
  ),

  {
    name: 'Traces: an empty server says how to send some',
    mock: true,
    run: async ({ browser }) => {
      const m = await startMock({ empty: true });
      try {
        const w = await watched(browser, m.base, { expect: [/404/] });
        await w.page.goto(m.base + '/traces');
        await until('the words', async () => /No traces yet/.test(await text(w.page, 'main')));
        await picture(w.page, 'traces-empty-dark');
        await w.page.getByRole('link', { name: 'Send traces' }).click();
        await until('how', async () => /\/v1\/traces/.test(await text(w.page, '.way')));
        await w.page.goto(m.base + '/traces/' + 'ab'.repeat(16));
        await until('no such trace', async () =>
          /Trace not found/.test(await text(w.page, 'main')),
        );
        await w.done();
      } finally {
        await m.stop();
      }
    },
  },
];
