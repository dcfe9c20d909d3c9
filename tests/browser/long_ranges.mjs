// Pages over 30 days, whose last whole step ended hours ago.
import assert from 'node:assert/strict';
import { startBinary } from './server.mjs';
import { picture, text, until, watched } from './tools.mjs';

const MINUTE_MS = 60_000,
  HOUR_MS = 60 * MINUTE_MS,
  DAY_MS = 24 * HOUR_MS;

async function post(server, path, body, type = 'text/plain') {
  const sent = await fetch(server.base + path, {
    method: 'POST',
    headers: { 'Content-Type': type },
    body,
  });
  assert.ok(sent.ok, await sent.text());
}

/** Memory is full since half an hour, and the load had a spike twenty minutes ago. */
function hostSamples(nowMs) {
  const lines = [];
  for (let ms = nowMs - 2 * DAY_MS; ms <= nowMs; ms += MINUTE_MS) {
    const values = {
      node_load1: ms === nowMs - 20 * MINUTE_MS ? 50 : 1,
      node_memory_MemTotal_bytes: 1000,
      node_memory_MemAvailable_bytes: nowMs - ms < 30 * MINUTE_MS ? 20 : 800,
    };
    for (const [name, value] of Object.entries(values))
      lines.push(`${name}{instance="nas",job="node"} ${value} ${ms}`);
  }
  return lines.join('\n') + '\n';
}

async function run({ browser }) {
  const server = await startBinary();
  try {
    const nowMs = Math.floor(Date.now() / MINUTE_MS) * MINUTE_MS,
      recentNs = `${nowMs - 10_000}000000`;
    await post(server, '/api/v1/import/prometheus', hostSamples(nowMs));
    const values = [
        [`${nowMs - 30 * DAY_MS - 2 * MINUTE_MS}000000`, 'before the range'],
        [`${nowMs - 29 * DAY_MS}000000`, 'client:10.4.7.7 connected'],
        [recentNs, 'client:10.5.7.7 connected'],
      ],
      span = {
        traceId: '1'.repeat(32),
        spanId: '1'.repeat(16),
        name: 'refund',
        startTimeUnixNano: recentNs,
        endTimeUnixNano: recentNs,
      };
    for (const [path, body] of [
      ['/loki/api/v1/push', { streams: [{ stream: { service_name: 'gate' }, values }] }],
      ['/v1/traces', { resourceSpans: [{ scopeSpans: [{ spans: [span] }] }] }],
    ])
      await post(server, path, JSON.stringify(body), 'application/json');

    const w = await watched(browser, server.base),
      p = w.page,
      open = (path, query = {}) =>
        p.goto(`${server.base}${path}?${new URLSearchParams({ t: 'now-30d..now', ...query })}`),
      shows = (selector, pattern) =>
        until(`${pattern} in ${selector}`, async () => pattern.test(await text(p, selector)));
    await open('/hosts', { q: 'nas' });
    await shows('td[data-head=Memory]', /^98/);

    await open('/hosts/nas');
    await shows('.minis', /980/);
    await until('the spike', async () => /\b50\b/.test(await p.locator('.minis').ariaSnapshot()));
    await picture(p, 'host-30-days');

    await open('/logs', { w: 'service_name=gate' });
    await shows('.thead .sub', /^2\slines,/);
    await open('/logs', { w: '10.4.0.0/16' });
    await shows('.thead .sub', /^1\sline,/);

    for (const [path, q] of [
      ['/logs', 'sum(count_over_time({service_name="gate"} |= "10.5.7.7" [1h]))'],
      ['/traces', '{} | count_over_time()'],
    ]) {
      await open(path, { q });
      await until('a curve', () => p.locator('.uplot canvas').count());
    }
    await w.done();
  } finally {
    await server.stop();
  }
}

export const journeys = [{ name: 'Long ranges: current values, spikes and exact totals', run }];
