import { test } from 'node:test';
import assert from 'node:assert/strict';
import {
  newDashboard,
  newPanel,
  readDashboard,
  writeDashboard,
  type Dashboard,
} from '../../src/lib/dash/model.ts';
import { barsOf, boundLabels, histogramOf, timeSeriesOf } from '../../src/lib/pxl/charts.ts';
import { graphOf } from '../../src/lib/pxl/graph.ts';
import { quoteLargeIntegers } from '../../src/lib/large_integers.ts';
import { complete, offsetOf, tokenize, type Schema } from '../../src/lib/pxl/language.ts';
import { changeOf, profileOf } from '../../src/lib/pxl/stacks.ts';
import {
  cellOf,
  filterRows,
  listedColumns,
  sortRows,
  traceOf,
  type Column,
  type Row,
  type Table,
  type Value,
} from '../../src/lib/pxl/table.ts';
import {
  formVariables,
  hasSideEffects,
  missingVariables,
  onlyWidget,
  parseVis,
  timeArguments,
  widgetsFor,
  widgetsOf,
} from '../../src/lib/pxl/vis.ts';

/** `name:TYPE:SEMANTIC`; the type defaults to STRING. */
const column = (text: string): Column => {
  const [name, type, semantic] = text.split(':');
  return { name: name!, type: type || 'STRING', semantic: `ST_${semantic ?? 'NONE'}` };
};
const table = (columns: string, rows: Row[], name = 't'): Table => ({
  name,
  columns: columns.split(' ').map(column),
  rows,
  truncated: false,
});
const cell = (c: string, value: Value) => cellOf(column(c), value, 0);
const shown = (c: string, value: Value): string => cell(c, value).text.replaceAll('\u2009', ' ');
const at = (seconds: number): string => `${seconds}000000000`;

test('values are formatted by their semantic type', () => {
  assert.equal(shown('v:INT64:DURATION_NS', 1_500_000), '1.5 ms');
  assert.equal(shown('v:INT64:BYTES', 2048), '2 KiB');
  assert.equal(shown('v:FLOAT64:PERCENT', 0.038), '3.8 %');
  assert.match(shown('v:FLOAT64:THROUGHPUT_PER_NS', 32e-9), /^32 ?\/s$/);
  assert.equal(shown('v:INT64:PORT', 54321), '54321');
  assert.equal(
    shown('v::DURATION_NS_QUANTILES', '{"p50":1e6,"p90":2e6,"p99":3e9}'),
    'p50 1 ms · p90 2 ms · p99 3 s',
  );
  assert.equal(shown('v::POD_STATUS', '{"phase":"Running"}'), 'Running');
  assert.match(shown('v:TIME64NS', '1700000000123999000'), /:20\.123$/);
  assert.equal(cell('v:INT64:HTTP_RESP_STATUS', 503).tone, 'alarm');
});

test('control characters and direction overrides are made visible', () => {
  assert.equal(shown('v', 'a\u0007\u202eb'), 'a␇‹202E›b');
  assert.equal(shown('v::SCRIPT_REFERENCE', '{"label":"\\u202e"}'), '‹202E›');
});

test('script references and entities link to scripts, and addresses in a service column do not', () => {
  assert.deepEqual(
    cell('v::SCRIPT_REFERENCE', '{"label":"a","script":"px/pod","args":{"pod":"x/y"}}'),
    {
      text: 'a',
      link: { script: 'pod', args: { pod: 'x/y' } },
    },
  );
  assert.deepEqual(cell('v::SERVICE_NAME', 'system/cart').link, {
    script: 'service',
    args: { service: 'system/cart' },
  });
  assert.equal(cell('v::SERVICE_NAME', '10.0.0.1:443').link, undefined);
  assert.equal(cell('v::IP_ADDRESS', '::1').link?.script, 'ip');
  assert.equal(cell('v::IP_ADDRESS', '/run/db.sock').link, undefined);
});

test('a valid traceparent header links a row to its trace', () => {
  const of = (headers: string) => traceOf([column('req_headers')], [headers]),
    [trace, span] = ['1f'.repeat(16), '2e'.repeat(8)];
  assert.deepEqual(of(`{"TraceParent":"00-${trace}-${span}-01"}`), { trace, span });
  for (const bad of [
    `{"traceparent":"00-${'0'.repeat(32)}-${span}-01"}`,
    '{"traceparent":"../x"}',
    '{"cut',
    '<restricted>',
  ])
    assert.equal(of(bad), null);
});

test('HTTP payloads are left to the details only if other columns remain', () => {
  assert.deepEqual(listedColumns(table('a b req_headers c d resp_body', [])), [0, 1, 3, 4]);
  assert.deepEqual(listedColumns(table('a req_headers', [])), [0, 1]);
  assert.equal(listedColumns(table('a b c d req_body', [])).length, 5);
});

test('times sort as numbers', () => {
  const t = table('time_:TIME64NS', [['900'], ['10000'], ['80']]);
  assert.deepEqual(sortRows(t, t.rows, 0, true).flat(), ['10000', '900', '80']);
});

const VIS = {
  variables: [
    { name: 'start_time', defaultValue: '-5m' },
    { name: 'pod', type: 'PX_POD' },
    { name: 'all', type: 'PX_BOOLEAN', defaultValue: 'false' },
  ],
  globalFuncs: [{ outputName: 'shared' }, { outputName: 'other' }],
  widgets: [
    { name: 'Own', func: { name: 'f' }, position: { y: 3, w: 99 } },
    {
      name: 'Chart',
      globalFuncOutputName: 'shared',
      position: { y: 0, w: 4, h: 2 },
      displaySpec: { '@type': 'types.px.dev/px.vispb.BarChart' },
    },
  ],
};

test('widgets are in reading order, followed by the tables that none of them shows', () => {
  const widgets = widgetsFor(VIS, [table('a', [], 'shared'), table('a', [], 'debug')]);
  assert.deepEqual(
    widgets.map((w) => `${w.table} ${w.kind} ${w.width}`),
    ['shared BarChart 4', 'Own Table 12', 'debug Table 12'],
  );
  assert.deepEqual(widgetsOf({ widgets: [null, 7] }), []);
  assert.ok(parseVis('[]') instanceof Error && parseVis('{') instanceof Error);
});

test('a panel runs only the function of its widget', () => {
  const vis = onlyWidget(VIS, widgetsOf(VIS)[0]!);
  assert.deepEqual([vis['globalFuncs'], vis['widgets']], [[VIS.globalFuncs[0]], [VIS.widgets[1]]]);
});

test('the form leaves out time variables, and a variable without a default is required', () => {
  assert.deepEqual(
    formVariables(VIS).map((v) => [v.name, v.validValues.length]),
    [
      ['pod', 0],
      ['all', 2],
    ],
  );
  assert.deepEqual(
    missingVariables(VIS, {}).map((v) => v.name),
    ['pod'],
  );
  assert.deepEqual(missingVariables(VIS, { pod: 'a' }), []);
});

test('a past range is absolute only for a script with end_time', () => {
  const range = { fromMs: 0, toMs: 300_000 },
    withEnd = { variables: [{ name: 'end_time' }] };
  assert.deepEqual(timeArguments(withEnd, range, true, 300_200).args, {
    start_time: '-300s',
    end_time: '-0s',
    step: '5s',
  });
  assert.equal(
    timeArguments(withEnd, range, false, 900_000).args['end_time'],
    '1970-01-01 00:05:00.000 +0000',
  );
  const open = timeArguments(VIS, range, false, 900_000);
  assert.deepEqual([open.args['start_time'], open.range], ['-900s', { fromMs: 0, toMs: 900_000 }]);
});

test('exports and tracepoints count as side effects, however they are imported', () => {
  assert.ok(['px.export(df, d)', 'from px import export', 'import pxtrace'].every(hasSideEffects));
  assert.ok(!hasSideEffects("df = df[df.service == 'node_exporter']"));
});

test('two distant intervals of a script with a step have a gap between them', () => {
  const t = table(
      'time_:TIME64NS n:FLOAT64',
      [10, 30].map((s) => [at(s), 1]),
    ),
    { range } = timeArguments(
      { variables: [{ name: 'step' }] },
      { fromMs: 0, toMs: 60_000 },
      true,
      60_000,
    ),
    { matrix } = timeSeriesOf(t, { timeseries: [{ value: 'n' }] }, range, 20);
  assert.deepEqual(matrix.series[0]!.values, [1, null, 1]);
});

test('a script with a step has no point for an unfinished interval, or for the one in which capture began', () => {
  const timesOf = (seconds: number[], sinceMs: number) =>
    timeSeriesOf(
      table(
        'time_:TIME64NS n:FLOAT64',
        seconds.map((s) => [at(s), 1]),
      ),
      { timeseries: [{ value: 'n' }] },
      { fromMs: 0, toMs: 65_000, stepMs: 10_000, sinceMs },
      20,
    ).matrix.timesMs;
  assert.deepEqual(timesOf([60], 0), []);
  assert.deepEqual(timesOf([50, 60], 0), [50_000]);
  assert.deepEqual(timesOf([30, 40, 50, 60], 38_000), [40_000, 50_000]);
});

test('a time series has gaps for missing intervals, and omits partial ones', () => {
  const t = table(
      'time_:TIME64NS s rate:FLOAT64:THROUGHPUT_PER_NS',
      [0, 10, 30, 40].map((s) => [at(s), 'a', 2e-9]).concat([[at(10), 'b', 9e-9]]),
    ),
    spec = { timeseries: [{ value: 'rate', series: 's' }] },
    range = { fromMs: 5000, toMs: 45_000 },
    { matrix, unit } = timeSeriesOf(t, spec, range, 20);
  assert.equal(unit, 'per_s');
  assert.deepEqual(matrix.timesMs, [10_000, 20_000, 30_000]);
  assert.deepEqual(
    matrix.series.map((s) => s.values),
    [
      [9, null, null],
      [2, null, 2],
    ],
  );
  const top = timeSeriesOf(t, spec, range, 1);
  assert.deepEqual([top.names, top.seriesCount], [['b'], 2]);
  assert.throws(() => timeSeriesOf(t, { timeseries: [{ value: 'x' }] }, range, 1), /no column "x"/);
});

test('a histogram keeps every count and respects the minimum bin width', () => {
  const t = table('v:INT64 n:INT64', [
      [120, 2],
      [149, 3],
      [300, 1],
    ]),
    h = histogramOf(t, { histogram: { value: 'v', prebinCount: 'n', maxbins: 100, minstep: 50 } });
  assert.deepEqual([h.from, h.width, h.counts], [100, 50, [5, 0, 0, 0, 1]]);
  assert.deepEqual(
    histogramOf(table('v:INT64', [[0], [0]]), { histogram: { value: 'v' } }).counts,
    [2],
  );
});

test('bars add up rows with one label', () => {
  const t = table('l s v:INT64', [
      ['a', 'x', 1],
      ['a', 'y', 2],
      ['b', 'x', 4],
    ]),
    { bars, stacks } = barsOf(t, { bar: { value: 'v', label: 'l', stackBy: 's' } });
  assert.deepEqual(
    [bars.map((b) => b.total), stacks],
    [
      [3, 4],
      ['x', 'y'],
    ],
  );
});

test('a request graph names nodes by service or address, and weights error rates', () => {
  const t = table('from ip to rps:FLOAT64 errors:FLOAT64', [
      ['', '10.0.0.1', 'b', 3, 0],
      ['', '10.0.0.1', 'b', 1, 1],
    ]),
    { edges } = graphOf(t, 'RequestGraph', {
      requestorServiceColumn: 'from',
      requestorIPColumn: 'ip',
      responderServiceColumn: 'to',
      requestsPerSecondColumn: 'rps',
      errorRateColumn: 'errors',
    });
  assert.deepEqual(
    edges.map((e) => [e.from.text, e.to.text, e.weight, e.failed]),
    [['10.0.0.1', 'b', 4, 0.25]],
  );
});

test('stack traces merge into a tree below their pod', () => {
  const t = table('pod stack n:INT64', [
      ['p', 'main;a', 2],
      ['p', 'main', 1],
      ['q', 'main', 4],
    ]),
    { calls } = profileOf(t, { stacktraceColumn: 'stack', countColumn: 'n', podColumn: 'pod' });
  assert.deepEqual(
    calls.map((c) => `${c.depth} ${c.name} ${c.total} ${c.self}`),
    ['0 all 7 0', '1 p 3 0', '2 main 3 1', '3 a 2 2', '1 q 4 0', '2 main 4 4'],
  );
});

test('hints about missing frames become notices, and do not split the call tree', () => {
  const t = table('service stack n:INT64', [
      ['shop', '[missing frames: add `-a`];[missing frames: add `-b`];main', 1],
      ['shop', '[missing frames: add `-b`];main', 2],
      ['shop', 'main', 1],
    ]),
    profile = profileOf(t, { stacktraceColumn: 'stack', countColumn: 'n', podColumn: 'service' });
  assert.deepEqual(
    profile.calls.map((c) => `${c.name} ${c.total}`),
    ['all 4', 'shop 4', 'main 4'],
  );
  assert.deepEqual(
    profile.hints.map((h) => `${h.text} ${h.share}`),
    ['add `-b` 0.75', 'add `-a` 0.25'],
  );
  assert.equal(profile.service, 'shop');
});

test('a comparison uses shares, and keeps the calls of both sides', () => {
  const spec = { stacktraceColumn: 'stack', countColumn: 'n', baselineColumn: 'b' },
    changes = (rows: Row[]): string[] => {
      const { calls, comparison } = profileOf(table('stack n:INT64 b:INT64', rows), spec);
      return calls.map((c, i) => `${c.name} ${c.total} ${changeOf(comparison!, i)}`);
    };
  assert.deepEqual(
    changes([
      ['same', 2, 20],
      ['added', 2, 0],
      ['removed', 0, 20],
    ]),
    ['all 2 0', 'same 1 0', 'added 0.5 0.5', 'removed 0.5 -0.5'],
  );
  assert.deepEqual(changes([['alone', 3, 0]]), ['all 1 0', 'alone 1 0']);
});

test('strings hide comments, and comments hide strings', () => {
  const text = "def f(p50): # it's\n  '''a\n#b''' + 1.5";
  assert.deepEqual(
    tokenize(text).map((t) => `${t.kind} ${text.slice(t.from, t.to)}`),
    ['keyword def', 'function f', "comment # it's", "string '''a\n#b'''", 'number 1.5'],
  );
});

test('completion offers tables, columns and functions where each fits', () => {
  const columns = (name: string) => [{ ...column(name), description: '' }],
    schema: Schema = {
      tables: [
        { name: 'http_events', description: '', columns: columns('req_path') },
        { name: 'logs', description: '', columns: columns('message') },
      ],
      functions: [{ name: 'pluck', kind: 'scalar', signatures: [], description: '' }],
      entities: {},
    },
    offered = (tail: string): string[] => {
      const script = `df = px.DataFrame('http_events')\ndf.slow = 1\n${tail}`;
      return complete(script, script.length, schema)?.options.map((o) => o.label) ?? [];
    };
  assert.deepEqual(offered("px.DataFrame(table='l"), ['http_events', 'logs']);
  assert.deepEqual(offered("df.groupby(['"), ['req_path', 'slow']);
  assert.deepEqual(offered('df.re').slice(0, 3), ['req_path', 'slow', 'agg']);
  assert.deepEqual(offered('px.otel.metric.'), ['Gauge', 'Summary']);
  assert.ok(offered("df['mine'] = 1\ndf.").includes('mine'));
  assert.deepEqual([offered('import px'), offered("df.slow == '")], [[], []]);
  assert.equal(offered('px.pl')[0], 'pluck');
  assert.equal(offered("df.ctx['")[0], 'service');
  assert.deepEqual([offered('# df.'), offered("'done'")], [[], []]);
});

test('an error position is limited to the text', () => {
  assert.deepEqual(
    [offsetOf('ab\ncd', 2, 2), offsetOf('ab\ncd', 1, 9), offsetOf('ab\ncd', 9, 1)],
    [4, 2, 3],
  );
});

test('a PxL panel keeps its query when a dashboard is saved and loaded', () => {
  const pxl = { script: 'service', widget: 'Latency', args: { service: '$service' } },
    saved = writeDashboard(newDashboard('d', { panels: [newPanel('pxl', 1, { pxl })] }));
  assert.deepEqual((readDashboard(saved) as Dashboard).panels[0]!.pxl, pxl);
});

test('64-bit integers keep all their digits', () => {
  const json = String.raw`[9007199254740993,-9223372036854775808,9007199254740991,0.12345678901234566,"a\\",",9007199254740993"]`;
  assert.deepEqual(JSON.parse(quoteLargeIntegers(json)), [
    '9007199254740993',
    '-9223372036854775808',
    9007199254740991,
    0.12345678901234566,
    'a\\',
    ',9007199254740993',
  ]);
  const id: Column = { name: 'id', type: 'INT64', semantic: 'ST_NONE' },
    bytes = { ...id, semantic: 'ST_BYTES' };
  assert.equal(cellOf(id, '9007199254740993', 0).text, '9007199254740993');
  assert.deepEqual(cellOf(bytes, String(2 ** 54), 0), cellOf(bytes, 2 ** 54, 0));
});

test('a chart counts the values that share a time and a series', () => {
  const t = table(
      'time_:TIME64NS n:FLOAT64',
      [10, 10, 10, 20].map((s) => [at(s), 1]),
    ),
    range = { fromMs: 0, toMs: 60_000 };
  assert.equal(timeSeriesOf(t, { timeseries: [{ value: 'n' }] }, range, 20).hiddenCount, 2);
});

test('narrow histogram bins have distinct labels', () => {
  const labelsOf = (width: number) =>
    boundLabels({ from: 1e9, width, counts: [1, 1], unit: 'nanoseconds' })
      .join()
      .replace(/\s/g, '');
  assert.equal(labelsOf(5e5), '1.0000s,1.0005s,1.0010s');
  assert.equal(labelsOf(1e9), '1s,2s,3s');
});

test('a request without a response is marked as failed', () => {
  const column = { name: 'resp_status', type: 'INT64', semantic: 'ST_HTTP_RESP_STATUS' };
  assert.deepEqual(
    [0, 200, 404, 500].map((status) => cellOf(column, status, 0).tone),
    ['alarm', undefined, 'warn', 'alarm'],
  );
});

test('a row filter matches raw and displayed values', () => {
  const t = table('latency:INT64:DURATION_NS', [[1_500_000], [7]]);
  for (const text of ['1500000', '1.5 MS']) assert.deepEqual(filterRows(t, text), [[1_500_000]]);
});

test('the histogram of a constant begins at that value', () => {
  const t = table('size:INT64:BYTES', [[1000], [1000]]);
  assert.equal(histogramOf(t, { histogram: { value: 'size' } }).from, 1000);
});

test('a missing number is last in both sort directions', () => {
  const t = table('n:FLOAT64', [[1], [null], [-1]]);
  for (const descending of [false, true])
    assert.deepEqual(sortRows(t, t.rows, 0, descending)[2], [null]);
});
