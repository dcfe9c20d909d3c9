import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deploysOf, needsHistory } from '../../src/lib/deploys.ts';

const MINUTE_MS = 60_000;

/** One character per minute from minute `first` on: `.` no spans, `1` one span, `#` 100 spans. */
const counts = (versions: Record<string, string>, first = 0) => ({
  stepMs: MINUTE_MS,
  series: Object.entries(versions).map(([version, minutes]) => ({
    metric: { 'resource.service.version': version },
    values: [...minutes].map(
      (c, i) => [60 * (first + i + 1), c === '#' ? '100' : c === '1' ? '1' : '0'] as const,
    ),
  })),
});
const markers = (versions: Record<string, string>, history: Record<string, string> = {}) =>
  deploysOf(counts(versions), 0, counts(history, -100)).map(
    (d) => `${d.version}@${d.atMs / MINUTE_MS}`,
  );

test('a version that appears after another one is a deployment', () => {
  assert.deepEqual(markers({ b: '...1', a: '.111' }), ['b@3']);
  assert.deepEqual(markers({ a: '..1' }), []);
  assert.deepEqual(markers({ a: '######', b: '..11..' }), ['b@2']);
});

test('versions that run side by side are not deployments', () => {
  assert.deepEqual(markers({ b: '########', a: '..1...1.' }, { b: '###', a: '.1.' }), []);
  assert.deepEqual(markers({ b: '1.11..1.', a: '.1..11.1' }, { b: '1', a: '1' }), []);
  assert.deepEqual(
    markers({ b: '##..##..##..##..', a: '..##..##..##..##' }, { a: '1', b: '1' }),
    [],
  );
});

test('a gap in the traffic neither causes nor hides a deployment', () => {
  assert.deepEqual(markers({ a: '##....##' }, { a: '##' }), []);
  assert.deepEqual(markers({ b: '....11' }, { a: '11' }), ['b@4']);
});

test('a rollback is a deployment', () => {
  assert.deepEqual(markers({ a: '###..###', b: '..####..' }), ['b@2', 'a@5']);
  assert.deepEqual(markers({ a: '...###', b: '###...' }, { a: '##..', b: '..##' }), ['a@3']);
});

test('the history is requested only if a version first appears in the time range', () => {
  assert.equal(needsHistory(counts({ a: '####' }, -2), 0), false);
  assert.equal(needsHistory(counts({ a: '####', b: '...1' }, -2), 0), true);
  assert.equal(needsHistory(counts({ a: '...1' }, -2), 0), true);
  assert.equal(needsHistory(counts({}), 0), false);
});
