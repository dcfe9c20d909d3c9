import { test } from 'node:test';
import assert from 'node:assert/strict';
import { type Searched, searchInSlices, type Sliced } from '../../src/lib/sliced_search.ts';
import { mergeLists } from '../../src/lib/trace/merge_lists.ts';

const TIMES = Array.from({ length: 1000 }, (_, i) => 999 - i);
/** Only a request for the whole range is slow. */
const slowSearch = (limit: number): Sliced<number[]> => ({
  range: { fromMs: 0, toMs: 1000 },
  load: (r, signal) =>
    new Promise((done, fail) => {
      if (r.toMs - r.fromMs < 1000) done(TIMES.filter((t) => t >= r.fromMs && t < r.toMs));
      else signal.addEventListener('abort', () => fail(signal.reason));
    }),
  merge: (newer, older) => [...newer, ...older].slice(0, limit),
  isFull: (found) => found.length >= limit,
});

test('a slow search reports complete prefixes, and ends at its limit', async () => {
  for (const limit of [100, 5000]) {
    const reports: Searched<number[]>[] = [],
      { signal } = new AbortController(),
      found = await searchInSlices(slowSearch(limit), signal, (p) => reports.push(p), null, 5);
    assert.deepEqual(found, TIMES.slice(0, limit));
    assert.ok(reports.length > 1);
    for (const p of reports) assert.deepEqual(p.found ?? [], TIMES.slice(0, 1000 - p.fromMs));
  }
});

test('a stopped search resumes without gaps or duplicates', async () => {
  const stop = new AbortController();
  let last: Searched<number[]> | null = null;
  const report = (p: Searched<number[]>): void => {
    last = p;
    if (p.fromMs < 500) stop.abort();
  };
  const stopped = searchInSlices(slowSearch(5000), stop.signal, report, null, 5);
  assert.equal(await stopped.catch((e: Error) => e.name), 'AbortError');
  const { signal } = new AbortController();
  assert.deepEqual(
    await searchInSlices(slowSearch(5000), signal, (p) => assert.ok(p.fromMs < 500), last),
    TIMES,
  );
});

test('a trace in two slices is listed once, in the order of the sort', () => {
  const list = (...ms: number[]) => ({
    rows: ms.map((n) => ({ id: String(n), start_ms: n, duration_ms: n })),
    more: false,
  });
  assert.deepEqual(mergeLists(list(5, 3), list(9, 3), 'duration', 3), {
    ...list(9, 5, 3),
    total: 3,
  });
  assert.deepEqual(mergeLists(list(5, 3), list(9, 3), 'newest', 2), {
    ...list(5, 3),
    more: true,
    total: undefined,
  });
});
