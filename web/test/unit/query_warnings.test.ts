import { test } from 'node:test';
import assert from 'node:assert/strict';

test('LogQL and TraceQL charts keep the warnings of the server', async () => {
  const warning = 'this node may be stale',
    body = { data: { result: [] }, warnings: [warning], message: warning };
  Object.assign(globalThis, {
    location: new URL('http://localhost/'),
    document: { querySelector: () => null },
    addEventListener: () => undefined,
    fetch: () => Promise.resolve(Response.json(body)),
  });
  const { lineCounts, lineCurves } = await import('../../src/api/logs.ts'),
    { traceCurves, traceRows } = await import('../../src/api/traceql.ts');
  const replies = await Promise.all([
    lineCurves('{app="cart"}', 0, 60_000, 1000),
    lineCounts('{app="cart"}', 60_000),
    traceCurves('{}', 0, 60_000, 1000),
    traceRows('{} | rate()', 0, 60_000),
  ]);
  for (const reply of replies) assert.deepEqual(reply.notes, [warning]);
});
