// What helps to understand many traces or a large one: comparing, graph, logs, parts, saved pages, filters and alarms.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startMock } from '../../web/dev/mock.mjs';
import { attributes, ns, sendTraces, shopTraces } from '../../web/dev/shop_traces.mjs';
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

const journey = (name, run) => ({ name: 'Trace tools: ' + name, run });
const HOUR_MS = 3_600_000,
  LARGE = 20_000,
  LARGE_ID = 'e7'.repeat(16);
let sent;
const filled = (server) =>
  (sent ??= server.real
    ? sendTraces(
        server.base,
        shopTraces({
          count: 800,
          fromMs: Date.now() - HOUR_MS + 90_000,
          toMs: Date.now() - 5000,
          seed: 71,
        }),
      )
    : Promise.resolve());
const spans = (page) => page.locator('.wrow');

async function failedTrace(page, base) {
  const now = Date.now() / 1000,
    r = await page.request.get(
      `${base}/api/v1/belfry/traces?sort=errors&limit=1&start=${now - 3600}&end=${now}`,
    );
  return (await r.json()).traces[0];
}

/** A line of a log with the id of a trace. */
async function sendLine(base, trace, text) {
  const record = {
      timeUnixNano: ns(trace.start_ms + 1),
      severityNumber: 13,
      body: { stringValue: text },
      traceId: trace.id,
    },
    resource = { attributes: attributes({ 'service.name': 'payment' }) },
    body = { resourceLogs: [{ resource, scopeLogs: [{ logRecords: [record] }] }] };
  const r = await fetch(base + '/v1/logs', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(body),
  });
  assert.equal(r.status, 200);
}

/** One trace of many spans, five below each. */
async function sendLarge(base) {
  const at = Date.now() - 60_000,
    id = (n) => n.toString(16).padStart(16, '0'),
    spanOf = (i) => ({
      traceId: LARGE_ID,
      spanId: id(i + 1),
      parentSpanId: i ? id(Math.floor((i - 1) / 5) + 1) : '',
      name: 'call ' + (i % 40),
      kind: 1,
      startTimeUnixNano: ns(at + i / 100),
      endTimeUnixNano: ns(at + i / 100 + (LARGE - i) / 50),
      attributes: attributes({ 'item.id': 'item-' + i }),
    });
  const body = {
    resourceSpans: [
      {
        resource: { attributes: attributes({ 'service.name': 'till-of-many' }) },
        scopeSpans: [{ spans: Array.from({ length: LARGE }, (_, i) => spanOf(i)) }],
      },
    ],
  };
  await sendTraces(base, [body]);
}

export const journeys = [
  journey('what is different about the slow and the failed ones', async ({ browser, server }) => {
    await filled(server);
    for (const light of [false, true]) {
      const w = await watched(browser, server.base, { light }),
        p = w.page;
      await p.goto(server.base + '/traces');
      await p.getByRole('radio', { name: 'Compare' }).click();
      await until('fields that differ', () => p.locator('.df-r').count());
      assert.match(await text(p, '.df-c'), /error[\s\S]*\d+ vs\. [\d,]+/);
      assert.deepEqual(await unspoken(p), [], 'for a screen reader');
      await picture(p, `traces-compare-${light ? 'light' : 'dark'}`);
      if (!light) {
        await p.getByRole('button', { name: 'Slowest 10%' }).click();
        await until('by duration', () => /set=.*traceDuration/.test(path(p)));
        const b = await p.locator('.dur canvas').boundingBox();
        await p.mouse.move(b.x + b.width * 0.4, b.y + 10);
        await p.mouse.down();
        await p.mouse.move(b.x + b.width * 0.8, b.y + b.height * 0.6, { steps: 4 });
        await p.mouse.up();
        await until('a part of the picture', () => /in=\d+\.\.\d+/.test(path(p)));
        await until('fields that differ', () => p.locator('.df-r .df-v').count());
        if (server.real) {
          await p.getByLabel('Compared with').selectOption('7d');
          await until('nothing then', async () =>
            /No matching traces in the baseline period/.test(await text(p, '.df')),
          );
          await p.getByLabel('Compared with').selectOption('');
          await until('fields that differ', () => p.locator('.df-r .df-v').count());
        }
        await p.locator('.df-r .df-v').first().click();
        await until('it filters', () => /[?&]q=/.test(path(p)));
      }
      await w.done();
    }
    const narrow = await watched(browser, server.base, { narrow: true });
    await narrow.page.goto(server.base + '/traces?view=compare');
    await until('fields that differ', () => narrow.page.locator('.df-r').count());
    await noSideways(narrow.page, 'the comparison at 390 px');
    await picture(narrow.page, 'traces-compare-390');
    await narrow.done();
  }),

  journey('all traces of a search as one flame graph', async ({ browser, server }) => {
    await filled(server);
    for (const narrow of [false, true]) {
      const w = await watched(browser, server.base, { narrow }),
        p = w.page;
      await p.goto(server.base + '/traces');
      await p.getByRole('radio', { name: 'Flame graph' }).click();
      await until('the flame graph', () => p.locator('.flame canvas').count());
      await until('operations', async () => /web/.test(await text(p, '.merged tbody')));
      await noSideways(p, 'the flame graph');
      if (!narrow) assert.deepEqual(await unspoken(p), [], 'for a screen reader');
      await picture(p, `traces-flame-${narrow ? '390' : 'dark'}`);
      await p.locator('.merged tbody button').first().click();
      await until('it filters', () => /[?&]q=/.test(path(p)));
      await w.done();
    }
  }),

  journey('a trace as a graph and as its log', async ({ browser, server }) => {
    await filled(server);
    for (const narrow of [false, true]) {
      const w = await watched(browser, server.base, { narrow }),
        p = w.page,
        t = await failedTrace(p, server.base);
      await p.goto(server.base + '/traces/' + t.id);
      await until('the waterfall', () => spans(p).count());
      await p.getByRole('tab', { name: 'Service map' }).click();
      await until('services', async () => (await p.locator('.graph .node').count()) > 2);
      await until('their calls', async () => /payment/.test(await text(p, '.tt-gt')));
      await noSideways(p, 'the graph');
      if (!narrow) assert.deepEqual(await unspoken(p), [], 'for a screen reader');
      await picture(p, `trace-graph-${narrow ? '390' : 'dark'}`);
      if (server.real) await sendLine(server.base, t, 'gateway slow, trying again');
      await p.getByRole('tab', { name: 'Logs' }).click();
      await until('the exception', async () => /TimeoutError/.test(await text(p, '.tl-l')));
      if (server.real) assert.match(await text(p, '.tl-l'), /warn[\s\S]*gateway slow/);
      await noSideways(p, 'the log');
      await picture(p, `trace-logs-${narrow ? '390' : 'dark'}`);
      if (!narrow) {
        await p.locator('.tl-r.error').first().click();
        await until('its span', async () => /exception/.test(await text(p, '.trace-d')));
      }
      await w.done();
    }
  }),

  journey('a saved page opens without a server, and here again', async ({ browser, server }) => {
    await filled(server);
    needsRealServer(server); // the development server keeps no OpenTelemetry JSON
    const w = await watched(browser, server.base),
      p = w.page,
      t = await failedTrace(p, server.base),
      dir = mkdtempSync(join(tmpdir(), 'belfry-saved-'));
    try {
      await p.goto(server.base + '/traces/' + t.id);
      await until('the waterfall', () => spans(p).count());
      // Jaeger counts microseconds, so durations and the order of equal starts may differ.
      const names = async () => (await p.locator('.wrow .op').allInnerTexts()).sort().join(),
        before = await names();
      for (const [way, ending] of [
        ['HTML page', 'html'],
        ['Jaeger', 'jaeger.json'],
      ]) {
        await p.getByRole('button', { name: 'Save' }).click();
        const [file] = await Promise.all([
          p.waitForEvent('download'),
          p.locator('.save-w button', { hasText: way }).first().click(),
        ]);
        await file.saveAs(join(dir, 'kept.' + ending));
      }
      const context = await browser.newContext({ offline: true }),
        alone = await context.newPage(),
        faults = [];
      alone.on('pageerror', (e) => faults.push(e.message));
      alone.on('console', (m) => m.type() === 'error' && faults.push(m.text()));
      await alone.goto('file://' + join(dir, 'kept.html'));
      await until('the same waterfall', () => spans(alone).count());
      await spans(alone).last().click();
      await until('its attributes', () => alone.locator('.trace-d .prs').count());
      assert.deepEqual(faults, []);
      await context.close();
      for (const ending of ['html', 'jaeger.json']) {
        await p.goto(server.base + '/traces');
        await until('the search', () => p.locator('input[type=file]').count());
        await p.locator('input[type=file]').setInputFiles(join(dir, 'kept.' + ending));
        await until('the same spans of ' + ending, async () => (await names()) === before);
      }
      await w.done();
    } finally {
      rmSync(dir, { recursive: true, force: true });
    }
  }),

  journey(
    'a large trace opens at once, finds everything and shows parts',
    async ({ browser, server }) => {
      needsRealServer(server);
      await sendLarge(server.base);
      const w = await watched(browser, server.base),
        p = w.page;
      await p.goto(server.base + '/traces');
      await until('the search', () => p.locator('.tr-list tbody tr').count());
      const began = Date.now();
      await p.goto(server.base + '/traces/' + LARGE_ID);
      await until('the first screen', () => spans(p).count());
      console.log(`      the first screen of ${LARGE} spans: ${Date.now() - began} ms`);
      await until('all of it', async () => /19,\d{3} collapsed/.test(await text(p, '.wfh')));
      await p.getByLabel('Find in trace').fill('item-19999');
      await until(
        'found by an attribute',
        async () => (await text(p, '.wf-tools [role=status]')) === '1',
      );
      await p.getByLabel('Find in trace').press('Enter');
      await until('its attributes', async () => /item-19999/.test(await text(p, '.trace-d')));
      await p.getByRole('button', { name: 'Close span' }).click();
      await spans(p).nth(1).click();
      await p.getByRole('button', { name: 'Show subtree' }).click();
      await until('a part', async () => /Showing the subtree of/.test(await text(p, '.tr-warn')));
      assert.match(path(p), /root=0{15}2/);
      await p.getByRole('button', { name: 'Show full trace' }).click();
      await until('the whole', () => !/root=/.test(path(p)));
      await w.done();
    },
  ),

  journey(
    'the filters of the search bar act on traces and services',
    async ({ browser, server }) => {
      await filled(server);
      const w = await watched(browser, server.base),
        p = w.page;
      await p.goto(server.base + '/traces?f=service:payment');
      await until('rows', () => p.locator('.tr-list tbody tr').count());
      assert.ok(!/GET \/search/.test(await text(p, '.tr-list')), 'only those with payment');
      await until('it is on', () => p.locator('.top .chip.on').count());
      if (server.real) {
        await p.getByLabel('Add a filter').fill('error');
        await p.getByLabel('Add a filter').press('Enter');
        await until(
          'only failed ones',
          async () => (await p.locator('.tr-list tbody tr').count()) < 50,
        );
        await p.locator('.tr-list tbody a').first().click();
        await until('marked spans', () => p.locator('.wrow.hit').count());
        assert.match(await text(p, '.wf-tools'), /match/);
      }
      await p.goto(server.base + '/services?f=service:payment,env:dev&view=table');
      await until(
        'one service',
        async () => (await p.locator('.services-t tbody tr').count()) === 1,
        60_000,
      );
      assert.equal(await p.locator('.top .chip.on').count(), 1, 'the other one waits');
      await w.done();
    },
  ),

  {
    name: 'Trace tools: from an alarm to the traces around its onset, and back',
    mock: true,
    run: async ({ browser }) => {
      const m = await startMock({});
      try {
        const w = await watched(browser, m.base),
          p = w.page,
          r = await p.request.get(m.base + '/api/v1/belfry/alarms?q=payment'),
          alarm = (await r.json()).alarms.find(
            (a) => a.labels.service === 'payment' && a.state === 'ALARM',
          );
        await p.goto(m.base + '/alarms/' + encodeURIComponent(alarm.id));
        await p.getByRole('link', { name: /Traces for payment/ }).click();
        await until('its traces', () => /^\/services\/payment\?.*tab=traces/.test(path(p)));
        const t = new URL(p.url()).searchParams.get('t');
        assert.ok(
          Number.parseInt(t, 10) <= alarm.since_ms - 1_800_000,
          'the range includes the onset',
        );
        await p.goto(
          `${m.base}/traces?${new URLSearchParams({ q: '{ resource.service.name = "payment" }', t })}`,
        );
        await until('the alarm that fired then', () => p.locator('.chip.ring').count());
        await p.locator('.chip.ring').first().click();
        await until('an alarm', () => /^\/alarms\/./.test(path(p)));
        await w.done();
      } finally {
        await m.stop();
      }
    },
  },
];
