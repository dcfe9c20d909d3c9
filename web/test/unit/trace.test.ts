import { test } from 'node:test';
import assert from 'node:assert/strict';
import { arrange } from '../../src/lib/trace/arrange.ts';
import { gridRange } from '../../src/lib/trace/grid.ts';
import { criticalPath } from '../../src/lib/trace/critical.ts';
import {
  callTree,
  flameOf,
  inOrder,
  operationsOf,
  selfTimes,
} from '../../src/lib/trace/operations.ts';
import { findSpans, foldedAtFirst, revealed, visibleRows } from '../../src/lib/trace/rows.ts';
import type { Span, TraceData } from '../../src/lib/trace/types.ts';
import { property, type Rng } from './prop.ts';

interface Given {
  id: string;
  parent?: string;
  at: number;
  took: number;
  name?: string;
  service?: number;
  kind?: string;
  status?: string;
}
const DAY_MS = 1_700_000_000_000;
const SERVICES = ['web', 'cart', 'pay'];
function trace(given: readonly Given[], beginMs = DAY_MS): TraceData {
  return {
    id: 'ab',
    resources: SERVICES.map((service) => ({ service, attributes: [] })),
    spans: given.map((g): Span => ({
      id: g.id,
      parent: g.parent ?? '',
      resource: g.service ?? 0,
      library: '',
      name: g.name ?? g.id,
      kind: g.kind ?? 'internal',
      status: g.status ?? 'unset',
      message: '',
      start_ns: String(BigInt(beginMs) * 1_000_000n + BigInt(Math.round(g.at * 1e6))),
      duration_ns: g.took * 1e6,
      attributes: [],
      events: [],
      links: [],
    })),
  };
}
const ids = (t: { spans: readonly Span[] }): string => t.spans.map((s) => s.id).join(' ');

test('children follow their parent by start, whatever the order of arrival', () => {
  const t = arrange(
    trace([
      { id: 'c', parent: 'a', at: 5, took: 2 },
      { id: 'd', parent: 'b', at: 2, took: 1 },
      { id: 'a', at: 0, took: 10 },
      { id: 'b', parent: 'a', at: 1, took: 3 },
    ]),
  );
  assert.equal(ids(t), 'a b d c');
  assert.deepEqual([...t.depth], [0, 1, 2, 1]);
  assert.deepEqual([...t.children], [2, 1, 0, 0]);
  assert.deepEqual([...t.after], [4, 3, 3, 4]);
  assert.deepEqual([...t.at], [0, 1, 2, 5]);
  assert.equal(t.startMs, DAY_MS);
  assert.equal(t.tookMs, 10);
});
test('a parent that is missing: below the root when mended, a root of its own as sent', () => {
  const given = trace([
    { id: 'a', at: 0, took: 10 },
    { id: 'x', parent: 'gone', at: 2, took: 1 },
  ]);
  const mended = arrange(given),
    sent = arrange(given, false);
  assert.deepEqual([...mended.parent], [-1, 0]);
  assert.deepEqual([...sent.parent], [-1, -1]);
  assert.deepEqual([mended.orphans, sent.orphans], [[1], [1]]);
});
test('spans that call each other in a circle are all shown, once', () => {
  const t = arrange(
    trace([
      { id: 'a', parent: 'c', at: 0, took: 1 },
      { id: 'b', parent: 'a', at: 1, took: 1 },
      { id: 'c', parent: 'b', at: 2, took: 1 },
      { id: 'own', parent: 'own', at: 3, took: 1 },
    ]),
  );
  assert.equal(t.spans.length, 4);
  assert.equal(new Set(t.spans).size, 4);
  assert.equal(t.orphans.length, 2);
});
test('the two sides of a call with one id: the server lies below the client', () => {
  const t = arrange(
    trace([
      { id: 'a', at: 0, took: 10 },
      { id: 'b', parent: 'a', at: 1, took: 8, kind: 'client' },
      { id: 'b', parent: 'a', at: 2, took: 6, kind: 'server', service: 1 },
      { id: 'c', parent: 'b', at: 3, took: 1, service: 1 },
    ]),
  );
  assert.deepEqual([...t.depth], [0, 1, 2, 3]);
});
test('a clock that is behind: found, and put into the middle of the call with all below', () => {
  const given = trace([
    { id: 'a', at: 100, took: 20, kind: 'client' },
    { id: 'b', parent: 'a', at: 60, took: 10, kind: 'server', service: 1 },
    { id: 'c', parent: 'b', at: 62, took: 4, service: 1 },
  ]);
  const t = arrange(given),
    sent = arrange(given, false);
  assert.deepEqual(
    [t.skew, sent.skew],
    [
      { spans: 1, mostMs: 40 },
      { spans: 1, mostMs: 40 },
    ],
  );
  assert.deepEqual([...t.at], [0, 5, 7]);
  assert.equal(t.tookMs, 20);
  assert.equal(t.startMs, DAY_MS + 100);
  assert.deepEqual([...sent.at], [40, 0, 2]);
});
test('work that goes on after its caller is no wrong clock', () => {
  const t = arrange(
    trace([
      { id: 'a', at: 0, took: 5, kind: 'producer' },
      { id: 'b', parent: 'a', at: 40, took: 10, kind: 'consumer', service: 1 },
    ]),
  );
  assert.equal(t.skew.spans, 0);
  assert.equal(t.tookMs, 50);
});
test('a server span that outlasts or follows a client that timed out is not moved', () => {
  for (const at of [2, 4600]) {
    const t = arrange(
      trace([
        { id: 'a', at: 0, took: 5, kind: 'client' },
        { id: 'b', parent: 'a', at, took: 10, kind: 'server', service: 1 },
      ]),
    );
    assert.equal(t.skew.spans, 0);
    assert.deepEqual([...t.at], [0, at]);
  }
});
test('times in 1970 and an empty trace', () => {
  const t = arrange(trace([{ id: 'a', at: 0, took: 1 }], 0));
  assert.equal(t.startMs, 0);
  const none = arrange(trace([]));
  assert.deepEqual([none.tookMs, none.spans.length], [0, 0]);
  assert.deepEqual(criticalPath(none).services, []);
});

const PARALLEL = trace([
  { id: 'a', at: 0, took: 100 },
  { id: 'b', parent: 'a', at: 10, took: 30, service: 1 },
  { id: 'c', parent: 'a', at: 10, took: 60, service: 2 },
  { id: 'd', parent: 'a', at: 80, took: 10, service: 1 },
]);
test('the critical path goes through the child that ended last', () => {
  const t = arrange(PARALLEL),
    path = criticalPath(t);
  assert.deepEqual(path.parts.get(0), [
    [0, 10],
    [70, 80],
    [90, 100],
  ]);
  assert.equal(path.parts.get(1), undefined);
  assert.deepEqual(path.parts.get(2), [[10, 70]]);
  assert.deepEqual(path.services, [
    ['pay', 60],
    ['web', 30],
    ['cart', 10],
  ]);
});
test('self time leaves out what children cover, and counts overlaps once', () => {
  const t = arrange(PARALLEL);
  assert.deepEqual([...selfTimes(t)], [30, 30, 60, 10]);
  const all = operationsOf(
    arrange(
      trace([
        { id: 'a', at: 0, took: 10 },
        { id: 'b', parent: 'a', at: 1, took: 2, name: 'q', status: 'error' },
        { id: 'c', parent: 'a', at: 4, took: 3, name: 'q' },
      ]),
    ),
  );
  assert.deepEqual(
    all.map((o) => [o.name, o.count, o.errors, o.self, o.total, o.longest]),
    [
      ['a', 1, 0, 5, 10, 10],
      ['q', 2, 1, 5, 5, 3],
    ],
  );
});
test('equal calls are one node, and two traces share the tree', () => {
  const one = arrange(
      trace([
        { id: 'a', at: 0, took: 10, name: 'GET' },
        { id: 'b', parent: 'a', at: 1, took: 2, name: 'q' },
        { id: 'c', parent: 'a', at: 4, took: 3, name: 'q' },
      ]),
    ),
    two = arrange(
      trace([
        { id: 'a', at: 0, took: 6, name: 'GET' },
        { id: 'b', parent: 'a', at: 1, took: 2, name: 'new' },
      ]),
    );
  const { calls, of } = callTree([one, two]);
  assert.deepEqual(
    inOrder(calls).map((i) => [calls[i]!.name, of[0]![i]?.count ?? 0, of[1]![i]?.count ?? 0]),
    [
      ['GET', 1, 1],
      ['q', 2, 0],
      ['new', 0, 1],
    ],
  );
  assert.deepEqual([calls[0]!.total, of[0]![0]!.total, of[1]![0]!.total], [16, 10, 6]);
  const alone = callTree([one]).calls,
    flame = flameOf(alone);
  assert.deepEqual([...flame.width], [1, 0.5]);
  assert.deepEqual([...flame.from], [0, 0]);
});

/** A tree with errors in its times, and now and then a parent that is not there. */
const anyTrace = (r: Rng): TraceData =>
  trace(
    Array.from({ length: r.int(41) }, (_, i) => ({
      id: String(i),
      parent: i && r.next() < 0.9 ? String(r.int(45)) : '',
      at: r.int(101),
      took: r.int(51),
      service: r.int(3),
      kind: ['client', 'server', 'internal'][r.int(3)]!,
    })),
  );
test('any spans: each is drawn once, the path fits into the trace, folding hides descendants only', () => {
  property(300, (r) => {
    const given = anyTrace(r),
      t = arrange(given, r.next() < 0.5);
    assert.equal(new Set(t.spans).size, given.spans.length);
    for (let i = 0; i < t.spans.length; i++) {
      assert.ok(t.parent[i]! < i && t.after[i]! > i && t.at[i]! >= 0);
      if (t.parent[i]! >= 0) assert.ok(t.after[t.parent[i]!]! >= t.after[i]!);
    }
    const path = criticalPath(t),
      sum = path.services.reduce((s, [, ms]) => s + ms, 0);
    assert.ok(sum <= t.tookMs + 1e-6);
    for (const x of selfTimes(t)) assert.ok(x >= 0);
    const folded = new Set(t.children.length ? [0] : []);
    assert.equal(
      visibleRows(t, folded).length,
      t.spans.length - (t.spans.length ? t.after[0]! - 1 : 0),
    );
  });
});
test('a chain of 100,000 calls and as many children of one: no stack is too deep, nothing is quadratic', () => {
  const n = 100_000;
  for (const parentOf of [(i: number) => i - 1, () => 0]) {
    const t = arrange(
      trace(
        Array.from({ length: n }, (_, i) => ({
          id: String(i),
          parent: i ? String(parentOf(i)) : '',
          at: i / 1000,
          took: (n - i) / 500,
        })),
      ),
    );
    criticalPath(t);
    flameOf(callTree([t]).calls);
    assert.equal(visibleRows(t, new Set()).length, n);
    assert.ok(visibleRows(t, foldedAtFirst(t)).length <= 401);
  }
});
test('finding within a trace: all words, in names, attributes and events; what is found is opened', () => {
  const given = trace([
    { id: 'a', at: 0, took: 10, name: 'GET /' },
    { id: 'b', parent: 'a', at: 1, took: 2, name: 'query', service: 1 },
    { id: 'c', parent: 'b', at: 1, took: 1, name: 'read' },
  ]);
  const t = arrange({
    ...given,
    spans: given.spans.map((s) =>
      s.id === 'c'
        ? {
            ...s,
            attributes: [['db.rows', 42]],
            events: [{ time_ns: '0', name: 'Retry', attributes: [] }],
          }
        : s,
    ),
  });
  assert.deepEqual(findSpans(t, 'cart query'), [1]);
  assert.deepEqual(findSpans(t, 'db.rows=42'), [2]);
  assert.deepEqual(findSpans(t, 'retry'), [2]);
  assert.deepEqual(findSpans(t, '  '), []);
  const folded = new Set([0, 1]);
  assert.deepEqual([...revealed(t, folded, 2)], []);
  assert.equal(revealed(t, folded, 0), folded);
});

test('the columns of a fixed range cover that range, and those of a live range stay in place', () => {
  const fromMs = 1_700_000_001_698;
  for (const ms of [120_000, 123_457, 86_400_000]) {
    const { range, columns } = gridRange({ fromMs, toMs: fromMs + ms }, 940, false),
      covered = range.toMs + 1 - range.fromMs;
    assert.equal(range.fromMs, fromMs);
    assert.equal(covered % columns, 0);
    assert.ok(covered >= ms && covered < ms + (ms % 1000 ? columns : 1));
  }
  const liveAt = (t: number) => gridRange({ fromMs: t, toMs: t + 3_600_000 }, 940, true);
  assert.deepEqual(liveAt(fromMs), liveAt(fromMs + 100));
});
