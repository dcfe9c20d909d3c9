// Parsing of searches, marks, export and completion. tests/browser/log_search.mjs runs searches against a server.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completeLogql, completeTraceql, matching, quotedValue } from '../../src/lib/complete.ts';
import {
  finder,
  inert,
  lineObject,
  shownOf,
  withControls,
  type LogRow,
} from '../../src/lib/logs/line.ts';
import {
  describeWords,
  lineQueryOf,
  logqlOf,
  markedTexts,
  type Place,
} from '../../src/lib/logs/logql.ts';
import { readAllLines } from '../../src/lib/logs/paging.ts';
import { looksLikeLogql, readWords, writeWords } from '../../src/lib/filter_syntax.ts';
import { property } from './prop.ts';

const places = new Map<string, Place>([
  ['service_name', 'stream'],
  ['status', 'sent'],
]);
const row = (text: string, more: Partial<LogRow> = {}): LogRow => ({
  timeNs: '1700000000123456789',
  timeMs: 1700000000123,
  text,
  stream: {},
  sent: {},
  read: {},
  ...more,
});

test('any text survives being written as a search and parsed again', () => {
  property(500, (r) => {
    const value = r.text(6) || 'x',
      field = r.pick(['', 'status']),
      [word, ...rest] = readWords(writeWords([{ not: false, field, op: '', any: [value] }]));
    assert.deepEqual(
      [word?.not, word?.field, word?.op, word?.any, rest],
      [false, field, '', [value], []],
    );
  });
});

test('an empty result says how the search was parsed', () => {
  assert.equal(
    describeWords(readWords('db-1:5432 service:cart -slow OR status>=500'), places, false),
    'field db-1 = “5432” (also as text), and field service = “cart”, and not text “slow” or field status >= “500”',
  );
});

test('text that is searched everywhere is marked', () => {
  assert.deepEqual(
    markedTexts(logqlOf(readWords('a.b time*out x OR y -z status=5'), places, true)),
    ['a.b', 'time', 'out', 'x', 'y'],
  );
});

test('LogQL is recognized in the simple search, and JSON is not', () => {
  for (const q of [
    '{app="a"} |= "x"',
    '{} |= "x"',
    'sum by (a) (rate({a=~"b"}[5m]))',
    'rate({} [1m])',
  ])
    assert.ok(looksLikeLogql(q), q);
  for (const q of ['{"a":1}', 'map{a=1}', 'call({a: 1})', 'timeout', '{id}'])
    assert.ok(!looksLikeLogql(q), q);
});

test('a metric query contains the query of its lines', () => {
  for (const [q, lines] of [
    ['sum by (a) (rate({x="y"} |= "a) [b]" | a="1" [5m])) > 3', '{x="y"} |= "a) [b]" | a="1"'],
    [
      'avg_over_time({} | logfmt | unwrap duration(took) | __error__="" [1m] offset 1h)',
      '{} | logfmt | __error__=""',
    ],
    ['count_over_time({a="b"}[1m] | (x="1" or x="2"))', '{a="b"} | (x="1" or x="2")'],
    ['vector(1)', ''],
  ])
    assert.equal(lineQueryOf(q!), lines);
});

test('a row shows JSON values as they were written, and finds them that way', () => {
  const r = row(
    '{"msg": "a", "id": 12345678901234567890, "price": 1.50, "to": {"x": [1, "}"]}, "e": ""}',
  );
  assert.deepEqual(
    shownOf(r).fields.map(([, v]) => v),
    ['12345678901234567890', '1.50', '{"x": [1, "}"]}', '""'],
  );
  assert.ok(finder('price=1.50')(r));
});

test('a row does not repeat the severity of an OTLP record', () => {
  const sent = { severity_text: 'ERROR', severity_number: '17', order: '7' };
  assert.deepEqual(shownOf(row('failed', { sent })).fields, [['order', '7']]);
});

test('no field replaces the text, the timestamp or another field in an export', () => {
  assert.deepEqual(
    lineObject(
      row('card declined', {
        stream: { host: 'a', app: 'x' },
        sent: { line: '42', timestamp: '7', host: 'b', app: 'x' },
      }),
    ),
    {
      timestamp: '2023-11-14T22:13:20.123456789Z',
      line: 'card declined',
      host: 'a',
      app: 'x',
      line_extracted: '42',
      timestamp_extracted: '7',
      host_extracted: 'b',
    },
  );
});

test('an export has every line, however many share a timestamp', async () => {
  const sizes = { page: 5, pageMost: 40, most: 1000 },
    read = (counts: readonly number[]) => {
      const all = counts.flatMap((n, t) =>
        Array.from({ length: n }, (_, i) => row(`line ${i % 3}`, { timeNs: String(900 - t) })),
      );
      return readAllLines(
        async (end, limit) => all.filter((x) => x.timeNs < end).slice(0, limit),
        '999',
        sizes,
      );
    };
  for (const counts of [[], [5], [3, 39, 1], [12, 12, 12], [1, 1, 1, 1, 1, 1, 30]]) {
    const { rows, more, overfull } = await read(counts);
    assert.deepEqual([rows.length, more, overfull], [counts.reduce((a, b) => a + b, 0), false, 0]);
  }
  const { rows, overfull } = await read([2, 50, 3]);
  assert.deepEqual([rows.length, overfull], [45, 1]);
});

test('completion knows where the cursor is', () => {
  assert.deepEqual(completeLogql('{a="}", ser'), { from: 8, words: [], names: 'labels' });
  assert.deepEqual(completeLogql('{service_name=~"ca'), {
    from: 16,
    words: [],
    valuesOf: 'service_name',
  });
  assert.deepEqual(matching(completeLogql('{} | js')!.words, 'js'), ['json']);
  assert.equal(matching(completeLogql('sum(rat')!.words, 'rat')[0], 'rate(');
  assert.equal(completeLogql('sum by (a, ')!.names, 'fields');
  for (const q of ['{} |= "ti', '{} | json != "', '{}', 'rate({} [5m])'])
    assert.equal(completeLogql(q), null, q);
  assert.deepEqual(completeTraceql('{ status = e')!.words, ['error', 'ok', 'unset']);
  assert.equal(completeTraceql('{ .http.route = "/')!.valuesOf, '.http.route');
  assert.equal(completeTraceql('{ name = "a" && dur')!.names, 'any');
  assert.equal(completeTraceql('{ span.http.ro')!.names, 'span');
  assert.equal(completeTraceql('{} | rate() by(resource.')!.names, 'resource');
  assert.equal(completeTraceql('{ .span.ty')!.names, 'any');
  assert.ok(completeTraceql('{} | ')!.words.includes('rate()'));
  assert.equal(completeTraceql('{} | rate() by(')!.names, 'any');
  assert.equal(completeTraceql('{} | rate()'), null);
});

test('a word copied from a line with visible control characters searches for the original', () => {
  for (const word of ['a\u200bb', 'bell\x07', 'x\x85y'])
    assert.deepEqual(readWords(withControls(inert(word)))[0]?.any, [word]);
});

test('a completed value is literal text, also in a regular expression', () => {
  assert.equal(quotedValue('{a="', 'a.b'), 'a.b"');
  assert.equal(quotedValue('{a=~"', 'a.b'), 'a\\\\.b"');
  assert.equal(quotedValue('{a !~ `', 'a.b'), 'a\\.b`');
});

test('a subnet finds its addresses, and an address with a port is text', () => {
  assert.equal(logqlOf(readWords('10.4.0.0/16'), new Map()), '{} |= ip("10.4.0.0/16")');
  assert.equal(logqlOf(readWords('-10.4.0.0/16'), new Map(), true), '{} != ip("10.4.0.0/16")');
  assert.ok(!logqlOf(readWords('10.4.0.7/22'), new Map()).includes('ip('));
});
