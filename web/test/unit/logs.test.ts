// Words that become LogQL, and lines as the page shows them.
import assert from 'node:assert/strict';
import './aliases.ts';
import { test } from 'node:test';
import { languageOf } from '../../src/lib/dash/model.ts';
import { parseAsk } from '../../src/lib/dash/vars.ts';
import { importGrafana } from '../../src/lib/grafana/import.ts';
import {
  fieldsIn,
  finder,
  following,
  inert,
  isOf,
  levelGroup,
  lineObject,
  markedParts,
  shownOf,
  spanOf,
  traceOf,
  type LogRow,
} from '../../src/lib/logs/line.ts';
import { countOver, hidden, logqlOf, markedTexts, type Place } from '../../src/lib/logs/logql.ts';
import { readWords, writeWords } from '../../src/lib/filter_syntax.ts';

const places = new Map<string, Place>([
  ['service_name', 'stream'],
  ['host_name', 'stream'],
  ['detected_level', 'sent'],
  ['trace_id', 'sent'],
  ['http_status', 'sent'],
  ['took', 'json'],
  ['caller', 'logfmt'],
  ['user', 'json | logfmt'],
  // Its alias comes first.
  ['level', 'json'],
]);
const DROP = 'drop __error__, __error_details__';
const logql = (words: string): string => logqlOf(readWords(words), places);

test('words become LogQL', () => {
  for (const [words, expected] of [
    ['', '{}'],
    ['error', '{} |~ "(?i)error"'],
    ['error -debug', '{} |~ "(?i)error" !~ "(?i)debug"'],
    ['"exact phrase"', '{} |~ "(?i)exact phrase"'],
    ['a.b(c)', '{} |~ "(?i)a\\\\.b\\\\(c\\\\)"'],
    ['timeout OR refused', '{} |~ "(?i)timeout|refused"'],
    ['level:error', '{} | detected_level="error"'],
    ['-level:debug', '{} | detected_level!="debug"'],
    ['level:error OR level:warn', '{} | detected_level=~"error|warn"'],
    ['service:cart host:tower-1', '{service_name="cart", host_name="tower-1"}'],
    ['service:cart* x', '{service_name=~"cart.*"} |~ "(?i)x"'],
    ['http.status:500', '{} | http_status="500"'],
    ['took:>500ms', `{} | json | ${DROP} | took > 500ms | __error__=""`],
    ['-took>500ms', `{} | json | ${DROP} | took <= 500ms | __error__=""`],
    ['caller:"a b"', '{} | logfmt | caller="a b"'],
    ['user:ann took:>1s', `{} | json | logfmt | ${DROP} | user="ann" | took > 1s | __error__=""`],
    // It may be anywhere.
    ['unknown:"1"', '{} | json | logfmt | unknown="1"'],
    ['service=cart level!=debug', '{service_name="cart"} | detected_level!="debug"'],
    ['service=~ca.+', '{service_name=~"ca.+"}'],
    ['a AND b', '{} |~ "(?i)a" |~ "(?i)b"'],
    ['a NOT b', '{} |~ "(?i)a" !~ "(?i)b"'],
    ['a OR', '{} |~ "(?i)a" |~ "(?i)OR"'],
    ['reserv*', '{} |~ "(?i)reserv"'],
    ['“timed out”', '{} |~ "(?i)timed out"'],
    ['std::bad_alloc', '{} |~ "(?i)std::bad_alloc"'],
    ['List<String>', '{} |~ "(?i)List<String>"'],
    ['--force', '{} |~ "(?i)--force"'],
    ['level:error OR slow', '{} | detected_level="error" or __any__=~"(?is).*slow.*"'],
    ['-a OR b', '{} | __any__!~"(?is).*a.*" or __any__=~"(?is).*b.*"'],
    ['level:WARNING', '{} | detected_level="warn"'],
    ['trace_id:ab', '{} | trace_id="ab"'],
    // What looks like a field and is none.
    ['https://example.org/x', '{} |~ "(?i)https://example\\\\.org/x"'],
    ['12:30:01', '{} |~ "(?i)12:30:01"'],
    ['Exception:', '{} |~ "(?i)Exception:"'],
    ['"service:cart"', '{} |~ "(?i)service:cart"'],
    ['a - b', '{} |~ "(?i)a" |~ "(?i)-" |~ "(?i)b"'],
    ['say \\"', '{} |~ "(?i)say" |~ "(?i)\\\\\\\\\\""'],
  ] as const)
    assert.equal(logql(words), expected, words);
});

test('what every line may have is asked for before any line is known', () => {
  assert.equal(
    logqlOf(readWords('detected_level:info service_name:a'), new Map()),
    '{service_name="a"} | detected_level="info"',
  );
});

test('a host is found by each label that senders have for it', () => {
  const both = new Map(places).set('host', 'stream');
  assert.equal(
    logqlOf(readWords('host:a -host:b'), both),
    '{} | host="a" or host_name="a" | host!="b" and host_name!="b"',
  );
});

test('lines that a parser cannot read are counted, too', () => {
  assert.equal(countOver('{} |= "x"', '5m'), 'count_over_time({} |= "x" [5m])');
  assert.equal(
    countOver('{} | json | a="b"', '5m'),
    'count_over_time({} | json | a="b" | drop __error__, __error_details__ [5m])',
  );
});

test('words are written as they are read', () => {
  for (const words of [
    'error -debug',
    'level:error OR level:warn',
    '"exact phrase" took:>500ms',
    'caller:"a \\"quoted\\" b"',
    '"service:cart" "OR" "-x"',
    'status=502 took>=1s path=~/a.* user:"ann" level:error OR slow',
  ]) {
    const read = readWords(words);
    assert.deepEqual(readWords(writeWords(read)), read, words);
    assert.equal(writeWords(read), words);
  }
});

test('texts that a query looks for are marked in any case', () => {
  assert.deepEqual(markedTexts('{a="b"} |= "time out" !~ "x" |~ "(?i)a\\\\.b|c" | json'), [
    'time out',
    'a.b',
    'c',
  ]);
  assert.deepEqual(markedTexts('{} |= `raw "x"`'), ['raw "x"']);
  assert.deepEqual(markedParts('A gateway, a Gateway', ['gateway']), [
    ['A ', false],
    ['gateway', true],
    [', a ', false],
    ['Gateway', true],
  ]);
  assert.deepEqual(markedParts('İx', ['x']), [['İx', false]]);
  assert.deepEqual(markedParts('plain', []), [['plain', false]]);
});

const row = (text: string, more: Partial<LogRow> = {}): LogRow => ({
  timeNs: '1700000000123456789',
  timeMs: 1700000000123,
  text,
  stream: { service_name: 'cart' },
  sent: {},
  read: {},
  ...more,
});

test('a line shows its message first', () => {
  assert.deepEqual(shownOf(row('{"level":"info","msg":"sold","items":3,"to":{"a":1}}')), {
    message: 'sold',
    fields: [
      ['items', '3'],
      ['to', '{"a":1}'],
    ],
  });
  assert.deepEqual(shownOf(row('{"no":"message"}')).message, '{"no":"message"}');
  assert.deepEqual(shownOf(row('{broken')).message, '{broken');
  assert.deepEqual(
    shownOf(row('text', { sent: { detected_level: 'info', trace_id: 'a', order: 'A-1' } })).fields,
    [['order', 'A-1']],
  );
});

test('a text has the fields that LogQL reads from it', () => {
  assert.deepEqual(fieldsIn('{"msg":"x","http.status":500,"user":{"name":"ann","roles":["a"]}}'), [
    { name: 'msg', value: 'x', list: false },
    { name: 'http_status', value: '500', list: false },
    { name: 'user_name', value: 'ann', list: false },
    { name: 'user_roles', value: '["a"]', list: true },
  ]);
  assert.deepEqual(fieldsIn('GET /x?a=1 took=3ms msg="a \\"b\\" c" empty='), [
    { name: 'took', value: '3ms' },
    { name: 'msg', value: 'a "b" c' },
    { name: 'empty', value: '' },
  ]);
  assert.deepEqual(
    fieldsIn('{"id":12345678901234567890,"a":{"price":1.50},"note":"2.0"}').map((f) => f.value),
    ['12345678901234567890', '1.50', '2.0'],
  );
  assert.deepEqual(fieldsIn('{broken'), []);
});

test('a field of the text whose name stands for another one is not asked for by it', () => {
  assert.deepEqual(
    ['level', 'service', 'host', 'took', 'service_name'].map((n) => hidden(n, places)),
    [true, true, true, false, false],
  );
});

test('lines are looked through in any case, with their service and what was sent', () => {
  const r = row('A Gateway', { sent: { order: 'A-1' } });
  assert.deepEqual(
    ['gateway', 'CART', 'a-1', 'a.1', 'other'].map((text) => finder(text)(r)),
    [true, true, true, false, false],
  );
});

test('a line belongs to its pattern', () => {
  const one = '<_> INFO [<_>] order <_> (paid) in <_> ms';
  assert.ok(isOf(one, '10:00:01 INFO [http-1] order 7 (paid) in 3 ms'));
  assert.ok(isOf('a <_>', 'a first\nsecond'));
  assert.ok(!isOf(one, '10:00:01 WARN [http-1] order 7 (paid) in 3 ms'));
});

test('nothing in a line acts', () => {
  assert.equal(inert('\u001b[31mred\u001b[0m'), 'red');
  assert.equal(inert('a\u0007b\nc'), 'a␇b\nc');
  assert.equal(inert('\u202egnp.exe'), '‹202E›gnp.exe');
});

test('levels, traces and objects', () => {
  assert.deepEqual(['fatal', 'warn', 'trace', ''].map(levelGroup), [
    'error',
    'warn',
    'debug',
    'info',
  ]);
  assert.equal(traceOf(row('', { sent: { trace_id: 'AB'.repeat(16) } })), 'ab'.repeat(16));
  assert.equal(traceOf(row('', { sent: { trace_id: '0'.repeat(32) } })), '');
  const trace = 'c0ffee12'.repeat(4),
    span = 'ab'.repeat(8);
  for (const text of [
    `{"msg":"x","trace_id":"${trace}","spanId":"${span}"}`,
    `level=info traceID=${trace} span.id=${span} msg=x`,
    `INFO [trace-id: ${trace}, span-id: ${span}] x`,
    `GET / traceparent: 00-${trace}-${span}-01`,
  ]) {
    assert.equal(traceOf(row(text)), trace, text);
    assert.equal(spanOf(row(text)), span, text);
  }
  assert.equal(traceOf(row('trace_id=12 trace')), '');
  assert.equal(lineObject(row('x')).timestamp, '2023-11-14T22:13:20.123456789Z');
});

test('older lines follow without those of the same time that are here', () => {
  const a = row('a'),
    b = row('b'),
    c = row('c'),
    old = row('d', { timeNs: '1600000000000000000' });
  assert.deepEqual(
    following([row('x', { timeNs: '1800000000000000000' }), b, a], [a, a, b, c, old]),
    [a, c, old],
  );
  assert.deepEqual(following([], [a]), [a]);
});

test('Grafana’s panels of Loki ask in LogQL', () => {
  const target = { refId: 'A', expr: 'sum(rate({a="b"} [$__auto]))' },
    made = importGrafana(
      {
        title: 'Logs',
        schemaVersion: 39,
        templating: {
          list: [
            { label: 'app', stream: '{env="prod"}', type: 1 },
            { label: 'app', stream: '', type: 1 },
            'label_values({env="prod"}, app)',
          ].map((query, i) => ({
            type: 'query',
            name: `v${i}`,
            datasource: { type: 'loki' },
            query,
          })),
        },
        panels: [
          {
            type: 'logs',
            title: 'Lines',
            datasource: { type: 'loki' },
            targets: [{ expr: '{a="$x"}' }],
          },
          { type: 'timeseries', title: 'Rate', datasource: { type: 'loki' }, targets: [target] },
        ],
      },
      1_790_000_000_000,
    );
  if (made instanceof Error) throw made;
  assert.deepEqual(
    made.dashboard.variables.map((v) => parseAsk(v.query)),
    ['{env="prod"}', '', '{env="prod"}'].map((match) => ({
      kind: 'log_label_values',
      match,
      label: 'app',
    })),
  );
  assert.deepEqual(
    made.dashboard.panels.map((p) => [p.type, p.queries[0]!.expr, languageOf(p.queries[0]!)]),
    [
      ['logs', '{a="$x"}', 'logql'],
      ['timeseries', 'sum(rate({a="b"} [$__interval]))', 'logql'],
    ],
  );
});
