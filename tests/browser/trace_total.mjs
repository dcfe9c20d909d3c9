// The total of a live range, whose start lies inside a column of the overview.
import assert from 'node:assert/strict';
import { startBinary } from './server.mjs';
import { text, until, watched } from './tools.mjs';

const MINUTE_MS = 60_000,
  DAY_MS = 86_400_000;

async function run({ browser }) {
  const server = await startBinary();
  try {
    // The page's clock is fixed a little after a column boundary, whatever the column width.
    const nowMs = Math.floor(Date.now() / DAY_MS - 1) * DAY_MS + MINUTE_MS,
      spans = [nowMs - DAY_MS - MINUTE_MS / 2, nowMs - 10 * MINUTE_MS].map((ms, i) => ({
        traceId: String(i + 1).repeat(32),
        spanId: '1'.repeat(16),
        name: 'refund',
        startTimeUnixNano: `${ms}000000`,
        endTimeUnixNano: `${ms + 1}000000`,
      })),
      sent = await fetch(server.base + '/v1/traces', {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ resourceSpans: [{ scopeSpans: [{ spans }] }] }),
      });
    assert.ok(sent.ok, await sent.text());
    const w = await watched(browser, server.base),
      p = w.page;
    await p.clock.setFixedTime(nowMs);
    // Without the server's time, the page does not correct its clock.
    await p.route('**/belfry/frame*', () => {});
    for (const sort of ['newest', 'duration']) {
      await p.goto(`${server.base}/traces?t=now-1d..now&sort=${sort}`);
      assert.match(await until('the count', () => text(p, '.thead .sub')), /^1\strace,/);
      assert.match(await until('the total', () => text(p, '.tr-tabs [role=status]')), /^1 of 1,/);
    }
    await w.done();
  } finally {
    await server.stop();
  }
}

export const journeys = [{ name: 'Traces: the total counts only the selected range', run }];
