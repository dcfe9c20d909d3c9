import { test } from 'node:test';
import assert from 'node:assert/strict';
import { alignedGrid, toGrid } from '../../src/lib/series.ts';
import { property } from './prop.ts';

const MINUTE_MS = 60_000;

test('a chart is aligned to its step and ends less than a minute before its range', () =>
  property(2000, (r) => {
    const stepMs = 1000 * (1 + r.int(r.int(2) ? 100 : 90_000)),
      fromMs = 1_798_000_000_000 + r.int(1e9),
      toMs = fromMs + r.int(200 * stepMs),
      grid = alignedGrid({ fromMs, toMs }, stepMs);
    assert.equal(grid.fromMs % stepMs, 0);
    assert.ok(grid.fromMs <= grid.toMs && grid.toMs <= toMs && toMs - grid.toMs < MINUTE_MS);
  }));

test('the point after the last whole step replaces no other', () => {
  const stepMs = 60 * MINUTE_MS;
  for (const minutes of [0, 1, 29, 59]) {
    const times = [stepMs, 2 * stepMs, ...(minutes ? [2 * stepMs + minutes * MINUTE_MS] : [])],
      values = times.map((ms) => [ms / 1000, String(ms)] as const),
      { timesMs, series } = toGrid([{ metric: {}, values }], stepMs, times.at(-1)!, stepMs);
    assert.deepEqual(timesMs, times);
    assert.deepEqual(series[0]!.values, times);
  }
});
