// Navigation, environments and the queries of entity pages.
import { test } from 'node:test';
import assert from 'node:assert/strict';
import { logqlIn, promqlIn } from '../../src/lib/environment.ts';
import { withBar } from '../../src/lib/trace/bar.ts';
import { tracesOf } from '../../src/lib/trace/otlp.ts';
import { branches } from '../../src/lib/tree.ts';
import { PAGES, sectionOf, SECTIONS } from '../../src/routes.ts';
import './aliases.ts';

test('ten sidebar entries and the top bar lead to every page', () => {
  assert.ok(SECTIONS.length <= 10);
  assert.deepEqual(
    PAGES.filter((p) => !sectionOf(p.id)).map((p) => p.id),
    ['search', 'add'],
  );
});

test('an environment is matched literally, in every selector of a query', () => {
  assert.equal(
    promqlIn('a / b{x="}"}', 'eu.1', ['env']),
    'a{env=~"eu\\\\.1|"} / b{x="}", env=~"eu\\\\.1|"}',
  );
  const stages = ' | deployment_environment=~"p|" | environment=~"p|" | env=~"p|"',
    scoped = logqlIn('rate({a="}"} |= `{}` [5m]) / rate({} [5m])', 'p');
  assert.equal(scoped, `rate({a="}"}${stages} |= \`{}\` [5m]) / rate({}${stages} [5m])`);
  assert.equal(logqlIn(scoped, 'p'), scoped);
  assert.match(
    withBar('{ status = error }', [], 'a"b'),
    /error && \(resource.deployment.environment = "a\\"b" \|\|/,
  );
  assert.deepEqual(
    [promqlIn('a', '', ['env']), logqlIn('{}', ''), withBar('{}', [])],
    ['a', '{}', '{}'],
  );
});

test('a 64-bit integer in a trace file is not rounded', () => {
  const file =
    '{"data":[{"traceID":"1","spans":[{"tags":[{"key":"id","value": 9223372036854775201}]}]}]}';
  assert.deepEqual(tracesOf(file)[0]!.spans[0]!.attributes, [['id', '9223372036854775201']]);
});

test("Belfry's own metrics are one branch of the metric tree", () => {
  const metrics = (prefix: string) =>
    Array.from({ length: 40 }, (_, i) => ({ name: `${prefix}_part${i % 4}_m${i}`, series: 1 }));
  assert.equal(branches(metrics('belfry')).length, 1);
  assert.equal(branches(metrics('node')).length, 4);
});
