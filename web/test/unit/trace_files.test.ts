// Traces as files: pages that open without a server, and what Jaeger saves.
import { test } from 'node:test';
import assert from 'node:assert/strict';
import { tracesOf } from '../../src/lib/trace/otlp.ts';
import { toOtlp } from '../../src/lib/trace/to_otlp.ts';
import type { Attribute, TraceData } from '../../src/lib/trace/types.ts';
import { pageOf, traceIn } from '../../src/lib/trace/page.ts';

const HOSTILE = '</script><img src=x onerror=alert(1)><!--';
const otlp = (name: string) => ({
  resourceSpans: [
    {
      resource: { attributes: [{ key: 'service.name', value: { stringValue: 'web' } }] },
      scopeSpans: [
        {
          spans: [
            {
              traceId: 'ab'.repeat(16),
              spanId: 'cd'.repeat(8),
              name,
              startTimeUnixNano: '1000',
              endTimeUnixNano: '3000',
            },
          ],
        },
      ],
    },
  ],
});

test('a saved page has the trace as text that nothing runs, and opens again', () => {
  const page = pageOf({
    title: HOSTILE,
    trace: otlp(HOSTILE),
    script: 'let a = "</script>";',
    styles: 'a{}</style>',
    nonce: 'n0',
  });
  assert.equal(page.match(/<\/script>/g)!.length, 2, 'of its own scripts');
  assert.equal(page.match(/<\/style>/g)!.length, 1);
  assert.ok(!page.includes('<img'), page);
  assert.match(page, /default-src 'none'; script-src 'nonce-n0'/);
  assert.deepEqual(JSON.parse(traceIn(page)!), otlp(HOSTILE));
  const [t] = tracesOf(page);
  assert.equal(t!.spans[0]!.name, HOSTILE);
  assert.equal(traceIn('{"data": []}'), null);
});

test('traces from Jaeger’s pages open with kinds, errors, parents, links and logs', () => {
  const [t] = tracesOf(
    JSON.stringify({
      data: [
        {
          traceID: 'abc',
          spans: [
            {
              traceID: 'abc',
              spanID: '1',
              operationName: 'GET /',
              references: [],
              startTime: 1_700_000_000_000_123,
              duration: 1500,
              tags: [
                { key: 'span.kind', type: 'string', value: 'server' },
                { key: 'http.status_code', type: 'int64', value: 200 },
              ],
              logs: [
                {
                  timestamp: 1_700_000_000_000_200,
                  fields: [
                    { key: 'event', value: 'cache' },
                    { key: 'hit', value: false },
                  ],
                },
              ],
              processID: 'p1',
            },
            {
              traceID: 'abc',
              spanID: '2',
              operationName: 'pay',
              references: [
                { refType: 'CHILD_OF', traceID: 'abc', spanID: '1' },
                { refType: 'FOLLOWS_FROM', traceID: 'def', spanID: '9' },
              ],
              startTime: 1_700_000_000_000_300,
              duration: 10,
              tags: [{ key: 'error', type: 'bool', value: true }],
              processID: 'p2',
            },
          ],
          processes: { p1: { serviceName: 'web', tags: [] }, p2: { serviceName: 'pay' } },
        },
      ],
    }),
  );
  const [a, b] = t!.spans;
  assert.equal(t!.id, '0'.repeat(29) + 'abc');
  assert.deepEqual(
    [a!.kind, a!.start_ns, a!.duration_ns, a!.attributes],
    ['server', '1700000000000123000', 1_500_000, [['http.status_code', 200]]],
  );
  assert.deepEqual(a!.events, [
    { time_ns: '1700000000000200000', name: 'cache', attributes: [['hit', false]] },
  ]);
  assert.equal(b!.parent, a!.id);
  assert.equal(b!.status, 'error');
  assert.equal(b!.links[0]!.span, '0'.repeat(15) + '9');
  assert.equal(t!.resources[b!.resource]!.service, 'pay');
});

test('traces from Zipkin’s pages open with services, errors, tags and annotations', () => {
  const spans = [
    {
      traceId: 'ABC',
      id: '1',
      name: 'get /',
      kind: 'SERVER',
      timestamp: 1_700_000_000_000_001,
      duration: 20,
      localEndpoint: { serviceName: 'web' },
      annotations: [{ timestamp: 1_700_000_000_000_005, value: 'cache miss' }],
      tags: { 'http.path': '/' },
    },
    {
      traceId: 'ABC',
      parentId: '1',
      id: '2',
      name: 'pay',
      kind: 'CLIENT',
      timestamp: 1_700_000_000_000_002,
      duration: 3,
      localEndpoint: { serviceName: 'web' },
      remoteEndpoint: { serviceName: 'bank' },
      tags: { error: 'declined' },
    },
  ];
  for (const text of [JSON.stringify(spans), JSON.stringify([spans])]) {
    const [t] = tracesOf(text),
      [a, b] = t!.spans;
    assert.equal(t!.id, '0'.repeat(29) + 'abc');
    assert.deepEqual(
      t!.resources.map((r) => r.service),
      ['web'],
    );
    assert.deepEqual(
      [a!.kind, a!.start_ns, a!.duration_ns],
      ['server', '1700000000000001000', 20_000],
    );
    assert.equal(a!.events[0]!.name, 'cache miss');
    assert.deepEqual([b!.parent, b!.status, b!.message], [a!.id, 'error', 'declined']);
    assert.deepEqual(b!.attributes, [['peer.service', 'bank']]);
  }
});

test('what was opened from a file can be saved as OpenTelemetry’s JSON, and is the same again', () => {
  const all: Attribute[] = [
      ['text', '"<\u2028'],
      ['whole', 7],
      ['part', 0.5],
      ['yes', true],
      ['list', ['a', 1]],
      ['map', { b: false }],
    ],
    data: TraceData = {
      id: 'ab'.repeat(16),
      resources: [
        { service: 'web', attributes: [['service.name', 'web']] },
        { service: 'pay', attributes: [['service.name', 'pay'], ...all] },
      ],
      spans: [0, 1].map((resource) => ({
        id: `${resource}1`.repeat(8),
        parent: resource ? '01'.repeat(8) : '',
        resource,
        library: 'http 1.2',
        name: 'GET /',
        kind: 'server',
        status: 'error',
        message: 'no',
        start_ns: '1700000000000000123',
        duration_ns: 77,
        attributes: all,
        events: [{ time_ns: '1700000000000000124', name: 'e', attributes: all }],
        links: [{ trace: 'cd'.repeat(16), span: 'ef'.repeat(8), attributes: all }],
      })),
    };
  assert.deepEqual(tracesOf(JSON.stringify(toOtlp(data))), [data]);
});

test('what has no spans is refused with a sentence', () => {
  for (const text of [
    '{}',
    '[]',
    '{"data": []}',
    '{"data": [{"traceID": "1", "spans": []}]}',
    'null',
  ])
    assert.throws(() => tracesOf(text), /no spans/, text);
  assert.throws(() => tracesOf('<html>'), /neither JSON nor an HTML page/);
});
