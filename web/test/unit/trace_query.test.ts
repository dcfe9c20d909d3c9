import { test } from 'node:test';
import assert from 'node:assert/strict';
import {
  conditionsOf,
  isTraceId,
  traceqlOf,
  turned,
  type Condition,
} from '../../src/lib/trace/chips.ts';
import { traceqlOfGroups } from '../../src/lib/trace/filters.ts';
import { readFilters } from '../../src/lib/trace/typed.ts';
import { arrange } from '../../src/lib/trace/arrange.ts';
import { criticalPath } from '../../src/lib/trace/critical.ts';
import { tracesOf } from '../../src/lib/trace/otlp.ts';
import { property, type Rng } from './prop.ts';

const typedCondition = (text: string): Condition | null => readFilters(text)[0]?.[0] ?? null;
const typed = (...list: string[]): string => traceqlOf(list.map((t) => typedCondition(t)!));

test('what people type becomes TraceQL', () => {
  assert.equal(typed('service=cart'), '{ resource.service.name = "cart" }');
  assert.equal(typed('duration > 500 ms', 'error'), '{ duration > 500ms && status = error }');
  assert.equal(
    typed('http.status_code=500'),
    '{ (.http.status_code = 500 || .http.status_code = "500") }',
  );
  assert.equal(typed('http.status_code>=500'), '{ .http.status_code >= 500 }');
  assert.equal(typed('user.id != u7'), '{ .user.id != "u7" }');
  assert.equal(typed('POST /checkout'), '{ name =~ ".*POST /checkout.*" }');
  assert.equal(typed('resource.host.name=tower-1'), '{ resource.host.name = "tower-1" }');
  assert.equal(typed('service:cart'), '{ resource.service.name = "cart" }');
  assert.equal(traceqlOf([]), '');
  assert.equal(typedCondition('  '), null);
});
test('having an attribute, or none, is a filter', () => {
  assert.equal(typed('user.id=nil'), '{ (.user.id = nil || .user.id = "nil") }');
  assert.deepEqual(conditionsOf(typed('user.id=nil')), [{ key: 'user.id', op: '=', value: 'nil' }]);
  assert.deepEqual(conditionsOf('{ .user.id != nil }'), [
    { key: 'user.id', op: '!=', value: 'nil' },
  ]);
  assert.equal(conditionsOf('{ .user.id = "nil" }'), null, 'the text is another thing');
});
test('key=value also searches span names if no span has such an attribute', () => {
  assert.equal(traceqlOfGroups(readFilters('a=x', ['b'])), '{ (.a = "x" || name =~ ".*a=x.*") }');
  assert.equal(traceqlOfGroups(readFilters('a=x', ['a'])), '{ .a = "x" }');
  assert.equal(traceqlOfGroups(readFilters('a!=x', ['b'])), '{ .a != "x" }');
});
test('chips and TraceQL say the same, both ways', () => {
  const all: Condition[] = [
    { key: 'service', op: '=', value: '7' },
    { key: 'host', op: '!=', value: 'tower-1' },
    { key: 'name', op: '=~', value: 'GET .*"\\d+"' },
    { key: 'traceDuration', op: '>=', value: '1.5s' },
    { key: 'status', op: '=', value: 'error' },
    { key: 'http.status_code', op: '!=', value: '500' },
    { key: 'cache.hit', op: '=', value: 'true' },
    { key: 'span.a', op: '<', value: '-3' },
    { key: '.name', op: '=', value: 'an attribute' },
    { key: 'a key with = and "quotes"', op: '=', value: '{ } && ||' },
    { key: '__proto__', op: '=', value: 'constructor' },
  ];
  assert.deepEqual(conditionsOf(traceqlOf(all)), all);
  for (const c of all) assert.deepEqual(conditionsOf(traceqlOf([c])), [c], c.key);
  assert.deepEqual(conditionsOf(''), []);
  assert.deepEqual(conditionsOf('{}'), []);
  assert.deepEqual(conditionsOf('{status=error}'), [{ key: 'status', op: '=', value: 'error' }]);
});
test('what chips cannot say stays text', () => {
  for (const q of [
    '{ .a = 1 } | count() > 2',
    '{ .a = "x" } >> { .b = "y" }',
    '{ .a = "x" || .b = "y" }',
    '{ !(.a = "x") }',
    '{ .a = .b }',
    '{ .a = 1 }',
    '{ .a = ',
    '{ § }',
  ])
    assert.equal(conditionsOf(q), null, q);
});
test('a filter turned round, and back', () => {
  for (const t of ['service=cart', 'duration>500ms', 'name=~GET.*', 'childCount<=3']) {
    const c = typedCondition(t)!;
    assert.notEqual(turned(c).op, c.op);
    assert.deepEqual(turned(turned(c)), c);
  }
});
test('ids of traces', () => {
  assert.ok(isTraceId(' 4BF92f3577b34da6a3ce929d0e0e4736 ') && isTraceId('00f067aa0ba902b7'));
  assert.ok(!isTraceId('4bf9') && !isTraceId('4bf92f3577b34da6a3ce929d0e0e473x'));
});

const OTLP = {
  resourceSpans: [
    {
      resource: { attributes: [{ key: 'service.name', value: { stringValue: 'web' } }] },
      scopeSpans: [
        {
          scope: { name: 'lib', version: '1' },
          spans: [
            {
              traceId: '4BF92F3577B34DA6A3CE929D0E0E4736',
              spanId: '00f067aa0ba902b7',
              name: 'GET /',
              kind: 2,
              startTimeUnixNano: '1700000000000000001',
              endTimeUnixNano: '1700000000001000001',
              attributes: [
                { key: 'n', value: { intValue: '9007199254740993' } },
                {
                  key: 'l',
                  value: { arrayValue: { values: [{ intValue: 1 }, { boolValue: true }] } },
                },
              ],
              status: { code: 2, message: 'broken' },
            },
          ],
        },
      ],
    },
  ],
};
test('a file of OpenTelemetry’s JSON is a trace', () => {
  const [t] = tracesOf(JSON.stringify(OTLP));
  assert.equal(t!.id, '4bf92f3577b34da6a3ce929d0e0e4736');
  assert.equal(t!.resources[0]!.service, 'web');
  const { resource, ...span } = t!.spans[0]!;
  assert.equal(resource, 0);
  assert.deepEqual(span, {
    id: '00f067aa0ba902b7',
    parent: '',
    library: 'lib 1',
    name: 'GET /',
    kind: 'server',
    status: 'error',
    message: 'broken',
    start_ns: '1700000000000000001',
    duration_ns: 1_000_000,
    attributes: [
      ['n', '9007199254740993'],
      ['l', [1, true]],
    ],
    events: [],
    links: [],
  });
});
test('other writers: Tempo’s base64 and names, Jaeger’s wrapper, lines of the Collector', () => {
  const tempo = JSON.stringify(OTLP)
    .replace('resourceSpans', 'batches')
    .replace('4BF92F3577B34DA6A3CE929D0E0E4736', 'S/kvNXezTaajzpKdDg5HNg==')
    .replace('"kind":2', '"kind":"SPAN_KIND_SERVER"');
  assert.equal(tracesOf(tempo)[0]!.id, '4bf92f3577b34da6a3ce929d0e0e4736');
  assert.equal(tracesOf(tempo)[0]!.spans[0]!.kind, 'server');
  assert.equal(tracesOf(JSON.stringify({ result: OTLP }))[0]!.spans.length, 1);
  assert.equal(tracesOf(`${JSON.stringify(OTLP)}\n${JSON.stringify(OTLP)}\n`)[0]!.spans.length, 2);
});
test('a file that is something else is refused with a sentence', () => {
  const said = (content: string): string => {
    try {
      return String(tracesOf(content).length);
    } catch (e) {
      return (e as Error).message;
    }
  };
  assert.match(said('GIF89a'), /neither JSON nor an HTML page/);
  assert.match(said('{"panels":[]}'), /no spans/);
  assert.match(said('[1,null]'), /no spans/);
});

/** The document with some of its parts replaced by something else. */
function spoiled(v: unknown, r: Rng): unknown {
  if (r.next() < 0.04)
    return r.pick([null, -1, 1e300, '', '9'.repeat(30), [], {}, true, r.text(5), [null]]);
  if (Array.isArray(v)) return v.map((x) => spoiled(x, r));
  if (v && typeof v === 'object')
    return Object.fromEntries(Object.entries(v).map(([k, x]) => [k, spoiled(x, r)]));
  return v;
}
test('whatever a file holds: traces that can be drawn, or a sentence', () => {
  let drawn = 0;
  property(2000, (r) => {
    let traces: ReturnType<typeof tracesOf>;
    try {
      traces = tracesOf(JSON.stringify(spoiled(OTLP, r)));
    } catch (e) {
      assert.match((e as Error).message, /contains no spans/);
      return;
    }
    for (const t of traces) {
      const a = arrange(t);
      assert.equal(a.spans.length, t.spans.length);
      assert.ok(a.tookMs >= 0 && Number.isFinite(a.startMs));
      criticalPath(a);
      drawn++;
    }
  });
  assert.ok(drawn > 500);
});
