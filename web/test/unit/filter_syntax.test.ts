// One filter syntax on Logs, Traces and in the search bar. tests/browser/sdk_app.mjs runs it against a server.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chipOf, mayBeName, readChips, wordsOfChips } from '../../src/lib/bar_filters.ts';
import { readWords, writeWords } from '../../src/lib/filter_syntax.ts';
import { fallbackSelector, matchersOf, passes, withFilters } from '../../src/lib/filters.ts';
import { highlight, withoutComments, type Language } from '../../src/lib/highlight.ts';
import { logqlOf, type Place } from '../../src/lib/logs/logql.ts';
import { viewParams } from '../../src/lib/logs/view.ts';
import { formatChips, parseChips, type Chip } from '../../src/lib/query_string.ts';
import { withBar } from '../../src/lib/trace/bar.ts';
import { conditionsOf, OPS } from '../../src/lib/trace/chips.ts';
import { filterText, traceqlOfGroups, withGroups } from '../../src/lib/trace/filters.ts';
import { readFilters } from '../../src/lib/trace/typed.ts';
import { property } from './prop.ts';

const places = new Map<string, Place>([
    ['env', 'stream'],
    ['took', 'sent'],
  ]),
  onTraces = (text: string): string => traceqlOfGroups(readFilters(text, ['env', 'took', 'code'])),
  /** As the next page reads them from the URL. */
  inBar = (text: string): Chip[] => parseChips(formatChips(readChips(text)!));

test('every spelling of a filter gives the same query on each page and through the search bar', () => {
  for (const [spellings, logql, traceql, promql] of [
    [
      ['env=a', 'env:a', 'env="a"', 'env:"a"', 'env = a', 'env=“a”'],
      '{env="a"}',
      '{ .env = "a" }',
      'env="a"',
    ],
    [
      ['env!=a', '-env=a', '-env:a', 'NOT env=a', 'env != a', 'env≠a'],
      '{env!="a"}',
      '{ .env != "a" }',
      'env!="a"',
    ],
    [['env="a \\"b\\""'], '{env="a \\"b\\""}', '{ .env = "a \\"b\\"" }', 'env="a \\"b\\""'],
    [['env=a*', 'env:a*', 'env=~a.*'], '{env=~"a.*"}', '{ .env =~ "a.*" }', 'env=~"a.*"'],
    [['-env=a*', 'env!~a.*', '-env=~a.*'], '{env!~"a.*"}', '{ .env !~ "a.*" }', 'env!~"a.*"'],
    [['env=a OR env=b'], '{env=~"a|b"}', '{ .env =~ "a|b" }', 'env=~"a|b"'],
    [
      ['env=a took>500ms', 'env:a AND took:>500ms', 'env = a took > 500 ms', 'env=a -took<=500ms'],
      '{env="a"} | took > 500ms | __error__=""',
      '{ .env = "a" && .took > 500ms }',
      'env="a"',
    ],
  ] as const)
    for (const text of spellings) {
      assert.equal(logqlOf(readWords(text), places), logql, `Logs: ${text}`);
      assert.equal(onTraces(text), traceql, `Traces: ${text}`);
      assert.equal(logqlOf(wordsOfChips(inBar(text)), places), logql, `bar on Logs: ${text}`);
      assert.equal(withBar('', inBar(text)), traceql, `bar on Traces: ${text}`);
      assert.equal(matchersOf(inBar(text)), promql, `bar on Metrics: ${text}`);
    }
});

test('a numeric attribute is matched whether it was sent as a number or as a string', () => {
  assert.equal(onTraces('code!=200'), '{ (.code != 200 || .code != "200") }');
  assert.deepEqual(conditionsOf(onTraces('code!=200')), [{ key: 'code', op: '!=', value: '200' }]);
  const either = '{ ((.code = 500 || .code = "500") || (.code = 502 || .code = "502")) }';
  assert.equal(onTraces('code=500 OR code=502'), either);
  assert.equal(withBar('', inBar('code=500 code=502')), either);
});

test('Traces accepts what people type on Logs', () => {
  for (const [text, traceql] of [
    ['level=error', '{ status = error }'],
    ['-error', '{ status != error }'],
    ['status>=500', '{ .status >= 500 }'],
    ['size>1.5KiB size<2MB size>7B', '{ .size > 1536 && .size < 2000000 && .size > 7 }'],
    [
      'error GET /cart -health',
      '{ status = error && name =~ ".*GET /cart.*" && name !~ ".*health.*" }',
    ],
    ['cache:get', '{ name =~ ".*cache:get.*" }'],
    ['error OR duration>1s', '{ (status = error || duration > 1s) }'],
    ['app.kubernetes.io/name!=cart', '{ .app.kubernetes.io/name != "cart" }'],
  ])
    assert.equal(onTraces(text!), traceql, text);
});

test('a filter that is copied from a span finds the attribute that it displays', () => {
  const own = ['span.type', 'event.name', 'host', 'name', 'operation', 'duration', 'm', 'code'],
    scoped = ['event.exception.type', 'event.code'];
  for (const [text, traceql] of [
    ['span.type=web', '{ .span.type = "web" }'],
    ['event.name!=click', '{ .event.name != "click" }'],
    ['span.code=a', '{ span.code = "a" }'],
    ['host=h9', '{ (resource.host.name = "h9" || .host = "h9") }'],
    ['name=bob service=a', '{ (name = "bob" || .name = "bob") && resource.service.name = "a" }'],
    ['name!=bob', '{ name != "bob" }'],
    ['operation=add', '{ (name = "add" || .operation = "add") }'],
    ['duration=long', '{ .duration = "long" }'],
    ['exception.type=KeyError', '{ event.exception.type = "KeyError" }'],
    ['code=a', '{ (.code = "a" || event.code = "a") }'],
    ['m.k=v', String.raw`{ json(.m) =~ ".*\"k\":\"?(v)\"?[,}].*" }`],
    ['m=[1]', '{ (.m = "[1]" || json(.m) = "[1]") }'],
    ['other=a', '{ (.other = "a" || name =~ ".*other=a.*") }'],
  ])
    assert.equal(traceqlOfGroups(readFilters(text!, own, scoped)), traceql, text);
});

test('a negative number and a file mode are text, and can still be excluded', () => {
  for (const text of ['-1', '-0.5ms,', '-rw-r--r--', '-rwxr-xr-x.', '-r--------', '--force', '-'])
    assert.deepEqual(readWords(text), [{ not: false, field: '', op: '', any: [text] }]);
  for (const text of ['-debug', '-5xx', '-10.0.0.1', '-"404"', 'NOT 404']) {
    const words = readWords(text);
    assert.ok(words[0]!.not, text);
    assert.deepEqual(readWords(writeWords(words)), words);
  }
});

test('a further filter applies to the same span', () => {
  assert.equal(
    withGroups('{ .a = "}" || .b = "y" }', readFilters('error')),
    '{ (.a = "}" || .b = "y") && status = error }',
  );
  assert.equal(withGroups('{ status = error }', readFilters('error')), '{ status = error }');
});

test('a trace filter survives being edited as text', () =>
  property(500, (r) => {
    const op = r.pick(OPS),
      value = /[<>]/.test(op) ? '1.5s' : /~/.test(op) ? 'GET "\\d+" .*' : r.text(6),
      c = { key: r.pick(['service', '.name', 'http.route']), op, value };
    assert.deepEqual(readFilters(filterText(c)), [[c]]);
  }));

test('the operator of a search bar filter survives the URL, and is not confused with a value', () =>
  property(500, (r) => {
    const op = r.pick([undefined, '>', '<=', '=~'] as const),
      chips = [
        {
          name: 'a',
          value: r.pick(['>:1', '=~:', r.text(5)]),
          not: r.int(2) === 1,
          ...(op && { op }),
        },
        { name: 'b', value: '>', not: false },
      ];
    assert.deepEqual(parseChips(formatChips(chips)), chips);
  }));

test('the search bar tells filters from names and free text', () => {
  for (const text of ['timeout', 'a=1 timeout', 'a=1 OR b=2', 'rate(x{a="b"}[5m])', ''])
    assert.equal(readChips(text), null, text);
  assert.deepEqual(['job:requests:rate5m', 'service:cart', 'a=b:c'].map(mayBeName), [
    true,
    false,
    false,
  ]);
  assert.deepEqual(chipOf('-service:'), { name: 'service', value: '', not: true, open: true });
  assert.equal(chipOf('instance=db:')?.value, 'db:');
  assert.equal(chipOf('node:'), null);
});

test('lists apply wildcards and regular expressions, and ignore comparisons', () => {
  for (const [text, kept] of [
    ['env=pr*', true],
    ['env=pr', false],
    ['env=~(?i)PROD|dev', true],
    ['env=~ro', false],
    ['env!~p.*', false],
    ['took>1s', true],
    ['host=shop-1', true],
    ['host=shop', false],
  ] as const)
    assert.equal(passes({ env: 'prod', instance: 'shop-1:9100' }, inBar(text)), kept, text);
});

test('the filter host= also finds what exporters store as instance', () => {
  const filters = inBar('host=shop-1');
  assert.equal(fallbackSelector(filters, 'host'), '{instance=~"(shop-1)(:[0-9]+)?", host=""}');
  assert.equal(fallbackSelector(filters, 'service'), '');
  assert.equal(
    withFilters('node_load1 / cpu', filters, (_, metric) => metric === 'node_load1'),
    'node_load1{instance=~"(shop-1)(:[0-9]+)?"} / cpu{host="shop-1"}',
  );
});

test('LogQL and TraceQL are highlighted', () => {
  const styled = (q: string, language: Language): string =>
    highlight(q, language)
      .filter((t) => t.style && t.style !== 'op')
      .map((t) => `${t.style}:${t.text}`)
      .join(' ');
  assert.equal(
    styled('sum by (a) (rate({json="#"} |= `x` | json [5m])) # why', 'logql'),
    'fn:sum kw:by lb:a fn:rate lb:json st:"#" st:`x` kw:json nu:5m cm:# why',
  );
  assert.equal(
    styled(
      '{ span.http.route = "/a\\"" && status = error && span:duration > 1.5s } | rate() "open',
      'traceql',
    ),
    'lb:span.http.route st:"/a\\"" lb:status kw:error lb:span:duration nu:1.5s fn:rate st:"open',
  );
});

test('a comment does not swallow the filters that are appended to a query', () => {
  assert.equal(withoutComments('{a="#"} # why\n|= `#`', 'logql'), '{a="#"} \n|= `#`');
  assert.equal(
    withGroups('{ .url = "//a" } // why', readFilters('error')),
    '{ .url = "//a" && status = error }',
  );
});

test('highlighting keeps every character of any text', () =>
  property(500, (r) => {
    const text = r.text(12);
    assert.equal(
      highlight(text, r.pick(['logql', 'traceql'] as const))
        .map((t) => t.text)
        .join(''),
      text,
    );
  }));

test('a stored view sets only the parameters of a search', () => {
  const { w, cols, ...rest } = viewParams({ w: 'error', cols: 7, tenant: 'other', saved: 'loop' });
  assert.deepEqual([w, cols, Object.values(rest).join('')], ['error', '', '']);
  assert.equal(viewParams(null).w, '');
});

test('service names and attributes with unusual names or values are found as displayed', () => {
  const own = ['order id', 'items[0]', 'k:v', '1st', 'f'];
  for (const [text, traceql] of [
    ['order id=a', '{ ."order id" = "a" }'],
    ['-items[0]=a k:v=b', '{ .items[0] != "a" && .k:v = "b" }'],
    ['f="x k:v=b"', '{ .f = "x k:v=b" }'],
    ['1st=a', '{ ."1st" = "a" }'],
    ['f=1e-7', '{ (.f = 1e-7 || .f = "1e-7") }'],
    ['Pay Svc', '{ (name =~ ".*Pay Svc.*" || resource.service.name = "Pay Svc") }'],
    ['Pay', '{ name =~ ".*Pay.*" }'],
  ])
    assert.equal(traceqlOfGroups(readFilters(text!, own, [], ['Pay Svc'])), traceql, text);
});
