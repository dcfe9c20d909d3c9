// Searches of a real server, whose requests for older data are held back.
import assert from 'node:assert/strict';
import { startBinary } from './server.mjs';
import { picture, text, until, watched } from './tools.mjs';

const MINUTE_MS = 60_000;

async function send(server, agoMinutes) {
  const timeNs = `${Date.now() - agoMinutes * MINUTE_MS}000000`,
    name = `refund-${agoMinutes}m`,
    span = {
      traceId: String(agoMinutes).padStart(32, 'a'),
      spanId: '1'.repeat(16),
      name,
      startTimeUnixNano: timeNs,
      endTimeUnixNano: timeNs,
    };
  for (const [path, body] of [
    [
      '/loki/api/v1/push',
      {
        streams: [{ stream: { service_name: 'shop' }, values: [[timeNs, name]] }],
      },
    ],
    ['/v1/traces', { resourceSpans: [{ scopeSpans: [{ spans: [span] }] }] }],
  ]) {
    const sent = await fetch(server.base + path, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(body),
    });
    assert.ok(sent.ok, await sent.text());
  }
}

async function stopAndResume(browser, server, { name, scans, unitsPerMs, list }) {
  const w = await watched(browser, server.base),
    p = w.page,
    held = new Set(),
    shows = async (row) => (await text(p, list)).includes(row);
  let slowBeforeMs = Date.now() - 30 * MINUTE_MS;
  p.on('requestfailed', (request) => held.delete(request));
  await p.route(scans, (route) => {
    const startMs = Number(new URL(route.request().url()).searchParams.get('start')) / unitsPerMs;
    if (startMs >= slowBeforeMs) return route.continue();
    if (!route.request().failure()) held.add(route.request());
  });
  await p.goto(`${server.base}/${name}?t=now-1h..now`);
  await until('a partial result', () => shows('refund-2m'));
  assert.match(await text(p, '.search-progress'), /Search running: \d+% .* complete back to/);
  assert.ok(held.size > 0);
  await picture(p, `${name}-search-running`);

  await p.locator('.search-progress').getByRole('button', { name: 'Stop' }).click();
  await until('every scan is canceled', () => held.size === 0);
  assert.match(await text(p, '.search-progress'), /Search stopped/);
  assert.ok((await shows('refund-2m')) && !(await shows('refund-45m')));
  await picture(p, `${name}-search-stopped`);

  slowBeforeMs = 0;
  await p.locator('.search-progress').getByRole('button', { name: 'Resume' }).click();
  await until('the end', async () => (await p.locator('.search-progress').count()) === 0);
  assert.ok((await shows('refund-2m')) && (await shows('refund-45m')));
  await w.done();
}

async function run({ browser }) {
  const server = await startBinary();
  try {
    for (const agoMinutes of [45, 2]) await send(server, agoMinutes);
    for (const page of [
      {
        name: 'logs',
        scans: /\/(query_range|detected_fields)\?/,
        unitsPerMs: 1e6,
        list: '.lg-box',
      },
      {
        name: 'traces',
        scans: /\/belfry\/traces(\/overview)?\?/,
        unitsPerMs: 1e-3,
        list: '.tr-list',
      },
    ])
      await stopAndResume(browser, server, page);
  } finally {
    await server.stop();
  }
}

/** Runs in the page. Records the scans in order, and holds them until they are aborted. */
function holdScans() {
  const { fetch } = globalThis;
  globalThis.scans = [];
  globalThis.secondaryMax = 0;
  globalThis.fetch = (url, options) => {
    const asked = decodeURIComponent(url),
      kind = [
        ['histogram', /query_range\?query=sum|traces\/overview\?/],
        ['search', /loki.*query_range\?|belfry\/traces\?/],
        ['fields', /detected_fields\?/],
        ['facet', /topk|count_over_time/],
      ].find(([, pattern]) => pattern.test(asked))?.[0];
    if (!kind) return fetch(url, options);
    return new Promise((resolve, reject) => {
      const scan = { kind, asked, open: true };
      scan.release = () => {
        scan.open = false;
        resolve(fetch(url, options));
      };
      options.signal.addEventListener('abort', () => {
        scan.open = false;
        reject(options.signal.reason);
      });
      globalThis.scans.push(scan);
      globalThis.secondaryMax = Math.max(
        globalThis.secondaryMax,
        globalThis.scans.filter((s) => s.open && s.kind !== 'search').length,
      );
    });
  };
}

async function takeTurns(browser, server, { name, q, order }) {
  const w = await watched(browser, server.base),
    p = w.page,
    scans = () => p.evaluate(() => globalThis.scans.map((s) => ({ ...s, release: null }))),
    secondary = async () => (await scans()).filter((s) => s.kind !== 'search');
  await p.addInitScript(holdScans);
  await p.clock.install();
  await p.goto(`${server.base}/${name}?t=now-1h..now&q=${encodeURIComponent(q)}`);
  await until('the histogram', async () => (await secondary()).length);
  assert.equal((await scans())[0].kind, 'search');

  // Neither a live refresh nor the clock correction that follows restarts the running scan.
  await p.clock.runFor(30_000);
  for (const [i, kind] of order.entries()) {
    await until(`scan ${i}`, async () => (await secondary()).length > i);
    assert.deepEqual(
      (await secondary()).slice(i).map((s) => [s.kind, s.open]),
      [[kind, true]],
    );
    await p.evaluate(() => globalThis.scans.find((s) => s.open && s.kind !== 'search').release());
  }

  await p.locator('.search-progress').getByRole('button', { name: 'Stop' }).click();
  await until('every scan is canceled', async () => (await scans()).every((s) => !s.open));
  const { length } = await scans();
  await p.clock.runFor(1000);
  assert.equal((await scans()).length, length);
  assert.equal(await p.evaluate(() => globalThis.secondaryMax), 1);
  await w.done();
}

async function secondaryScans({ browser }) {
  const server = await startBinary();
  try {
    await send(server, 2);
    for (const page of [
      {
        name: 'logs',
        q: '{service_name="shop"} |~ "refund"',
        order: ['histogram', 'fields', 'facet', 'facet'],
      },
      {
        name: 'traces',
        q: '{ name =~ "refund.*" }',
        order: ['histogram', 'facet'],
      },
    ])
      await takeTurns(browser, server, page);
  } finally {
    await server.stop();
  }
}

export const journeys = [
  { name: 'Slow search: partial results, Stop and Resume', run },
  {
    name: 'Slow search: the search goes first, other scans one at a time',
    run: secondaryScans,
  },
];
