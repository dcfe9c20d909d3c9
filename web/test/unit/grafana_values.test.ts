// What imported panels display, and what the import report says about them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cellLinks, display, seriesOf, statesOf, statsOf } from '../../src/lib/dash/display.ts';
import { readPanel, type Panel } from '../../src/lib/dash/model.ts';
import { panelRange } from '../../src/lib/dash/resolve.ts';
import { statGrid } from '../../src/lib/dash/stat_grid.ts';
import { importGrafana, type Imported } from '../../src/lib/grafana/import.ts';
import { reportLine } from '../../src/lib/grafana/report.ts';
import type { Labels } from '../../src/lib/series.ts';
import { logScale } from '../../src/lib/ticks.ts';
import { columnsFrom, displayed, stored, type Source } from './displayed.ts';
import { property } from './prop.ts';

const DATA: Record<string, [Labels, ...number[]][]> = {
  info: [
    [{ __name__: 'info', host: 'a', version: '15.10' }, 1],
    [{ __name__: 'info', host: 'b', version: '9.6' }, 1],
  ],
  used: [
    [{ host: 'b' }, 10, 30, 20],
    [{ host: 'a' }, 1, 2, 4],
  ],
  size: [[{ host: 'b', disk: 'sda' }, 80]],
  started: [[{}, 1_790_000_000_000]],
  up: [[{ host: 'a&b,c' }, 1, 1, 0, NaN, 0]],
};
const source: Source = ({ expr }, request) =>
  request === 'lines'
    ? {
        series: [],
        lines: [
          { timeNs: '1790000000000000000', text: 'user="a b" port=22', labels: { ip: '10.0.0.1' } },
        ],
      }
    : {
        series: (DATA[expr] ?? []).map(([metric, ...all]) => ({
          metric,
          values: (request === 'instant' ? all.slice(-1) : all).map((v, i) => [i * 60, String(v)]),
        })),
      };

const imported = (panel: object, more = {}): Imported =>
    importGrafana(
      { title: 'T', schemaVersion: 39, refresh: '1m', panels: [panel], ...more },
      0,
    ) as Imported,
  convert = (panel: object): Panel => stored(imported(panel).dashboard),
  lines = (p: Panel): string[] =>
    displayed(p, source).map((row) => row.join('|').replaceAll('\u2009', ' ')),
  rows = (...exprs: string[]): object[] =>
    exprs.map((expr) => ({ expr, format: 'table', instant: true })),
  series = (expr: string, legendFormat = '{{host}}'): object[] => [{ expr, legendFormat }],
  steps = (byId: Record<string, object>): object[] =>
    Object.entries(byId).map(([id, options]) => ({ id, options })),
  table = (targets: object[], byId: Record<string, object>, more = {}): string[] =>
    lines(convert({ type: 'table', targets, transformations: steps(byId), ...more })),
  only = (...names: string[]): Record<string, object> => ({
    filterFieldsByName: { include: { names } },
  }),
  override = (name: string, id: string, value: unknown): object => ({
    matcher: { id: 'byName', options: name },
    properties: [{ id, value }],
  });

test('date units are milliseconds', () => {
  assert.deepEqual(
    lines(
      convert({ type: 'singlestat', format: 'dateTimeAsIso', targets: series('started', 'Start') }),
    ),
    ['Start|2026-09-21 16:13:20'],
  );
});

test('a stat can show a name or a label in place of its value', () => {
  const targets = series('info', '{{version}}'),
    shown = (panel: object): string[] =>
      statsOf(convert(panel), columnsFrom(convert(panel), source)).map((s) => s.caption + s.text);
  assert.deepEqual(shown({ type: 'stat', options: { textMode: 'name' }, targets }), [
    '15.10',
    '9.6',
  ]);
  assert.deepEqual(shown({ type: 'singlestat', valueName: 'name', targets }), ['15.10', '9.6']);
  assert.deepEqual(
    shown({
      type: 'stat',
      options: { reduceOptions: { fields: '/^version$/', calcs: ['first'] } },
      targets: rows('info'),
    }),
    ['15.10'],
  );
});

test('merge combines rows with differing labels, and a filter sees renamed columns', () => {
  assert.deepEqual(
    table(rows('info', 'used', 'absent', 'size'), {
      merge: {},
      organize: { renameByName: { 'Value #B': 'Used', 'Value #D': 'Size' } },
      ...only('host', 'version', 'Used', 'Size'),
    }),
    ['host|version|Used|Size', 'a|15.10|4|–', 'b|9.6|20|80'],
  );
});

test('joins number repeated columns and feed calculations', () => {
  const joined = (mode: string): string[] =>
    table(
      rows('used', 'size'),
      {
        joinByField: { byField: 'host', mode },
        calculateField: {
          mode: 'binary',
          alias: 'Full',
          binary: { left: 'Value #A', operator: '/', right: 'Value #B' },
        },
        organize: {
          excludeByName: { 'Time 1': true, 'Time 2': true, disk: true },
          indexByName: { Full: 1, host: 0 },
        },
      },
      { fieldConfig: { overrides: [override('Full', 'unit', 'percentunit')] } },
    );
  assert.deepEqual(joined('outer'), ['host|Full|Value #A|Value #B', 'b|25 %|20|80', 'a|–|4|–']);
  assert.equal(
    table(rows('info', 'info'), {
      joinByField: { byField: 'host' },
      ...only('version 2', '__name__ 1'),
      organize: { renameByName: { 'version 2': 'New' } },
    })[0],
    '__name__|New',
  );
  assert.deepEqual(joined('inner'), joined('outer').slice(0, 2));
});

test('tables over range queries', () => {
  assert.deepEqual(
    table([{ expr: 'used', refId: 'RPS' }], { timeSeriesTable: { RPS: { stat: 'max' } } }),
    ['host|Trend #RPS', 'b|30', 'a|4'],
  );
  assert.deepEqual(table(series('used'), { reduce: { reducers: ['range', 'diff', 'delta'] } }), [
    'Field|Range|Difference|Delta',
    'b|20|10|40',
    'a|3|3|3',
  ]);
  assert.deepEqual(table(series('used'), { labelsToFields: { mode: 'rows' }, merge: {} }), [
    'label|value',
    'host|b',
    'host|a',
  ]);
  assert.deepEqual(table(series('used'), { joinByLabels: { value: 'host' } }), [
    'b|a',
    '10|1',
    '30|2',
    '20|4',
  ]);
  assert.deepEqual(
    table(series('used'), {
      renameByRegex: { regex: '(b)', renamePattern: 'host $1' },
      seriesToRows: {},
      limit: { limitField: 2 },
      ...only('Metric', 'Value'),
    }),
    ['Metric|Value', 'host b|20', 'a|4'],
  );
  assert.deepEqual(
    table([{ expr: 'used', format: 'table' }], {
      filterByValue: {
        filters: [{ fieldName: 'Value', config: { id: 'greater', options: { value: 1 } } }],
      },
      groupBy: {
        fields: {
          host: { operation: 'groupby' },
          Value: { operation: 'aggregate', aggregations: ['sum'] },
        },
      },
      sortBy: { sort: [{ field: 'host' }] },
    }),
    ['host|Value (sum)', 'a|6', 'b|60'],
  );
});

test('a pivot table of one query', () => {
  assert.deepEqual(
    table(rows('used', 'info'), {
      filterByRefId: { include: 'B' },
      convertFieldType: { conversions: [{ targetField: 'version', destinationType: 'number' }] },
      groupingToMatrix: { rowField: 'version', columnField: 'host', valueField: 'Value #B' },
    }),
    ['version\\host|a|b', '15.1|1|–', '9.6|–|1'],
  );
});

test('tables over log queries', () => {
  const targets = [{ expr: '{job="ssh"}', datasource: { type: 'loki' } }];
  assert.deepEqual(table(targets, { extractFields: { source: 'labels' }, ...only('Time', 'ip') }), [
    'Time|ip',
    '2026-09-21 16:13:20|10.0.0.1',
  ]);
  assert.deepEqual(table(targets, { extractFields: { source: 'Line', replace: true } }), [
    'user|port',
    'a b|22',
  ]);
});

test('a Loki variable can choose the label of another', () => {
  const list = ['label_names()', 'label_values($v0)'].map((query, i) => ({
    name: `v${i}`,
    query,
    datasource: { type: 'loki' },
  }));
  assert.deepEqual(
    imported({}, { templating: { list } }).dashboard.variables.map((v) => v.query),
    ['log_label_names()', 'log_label_values($v0)'],
  );
});

test('a legend of missing labels names them', () => {
  assert.match(
    lines(convert({ type: 'timeseries', targets: series('started', '{{ input }}') }))[0]!,
    /^input\|/,
  );
});

test('cell links lead to imported dashboards, with escaped values', () => {
  const url = '/d/abc/pod?orgId=1&var-cluster=$cluster&var-host=${__data.fields.host}',
    all = columnsFrom(
      convert({
        type: 'table',
        targets: rows('up'),
        fieldConfig: {
          overrides: [override('Value', 'links', [{ title: '${__value.text}', url }])],
        },
      }),
      source,
    );
  assert.deepEqual(cellLinks(all[2]!, 0, 0, all), [
    { title: '0', url: '/dash/abc?var-cluster=$cluster&var-host=a%26b%5C%2Cc' },
  ]);
});

test('value mappings apply to strings', () => {
  const mappings = [
      { type: 'regex', options: { pattern: '(.+):\\d+', result: { text: '$1' } } },
      { type: 'value', options: { Failed: { color: 'red' } } },
    ],
    host = columnsFrom(
      convert({ type: 'table', targets: rows('up'), fieldConfig: { defaults: { mappings } } }),
      source,
    )[1]!;
  assert.deepEqual(
    ['db:9100', 'Failed'].map((v) => `${display(v, host).text} ${display(v, host).tone}`),
    ['db none', 'Failed alarm'],
  );
});

test('a state timeline merges equal states and keeps gaps', () => {
  const mappings = [
      {
        type: 'value',
        options: { 0: { text: 'Down', color: 'red' }, 1: { text: 'Up', color: 'green' } },
      },
    ],
    p = convert({
      type: 'state-timeline',
      targets: series('up'),
      fieldConfig: { defaults: { mappings } },
    }),
    states = statesOf(seriesOf(p, columnsFrom(p, source))[0]!, {
      timesMs: [0, 1, 2, 3, 4].map((i) => i * 60_000),
      stepMs: 60_000,
    });
  assert.deepEqual(
    states.map((s) => `${s.fromMs / 60_000}-${s.toMs / 60_000} ${s.text} ${s.tone}`),
    ['0-2 Up ok', '2-3 Down alarm', '4-5 Down alarm'],
  );
});

test('logarithmic axes have ticks at powers of their base', () => {
  assert.deepEqual(logScale(3, 1000, 10).ticks, [1, 10, 100, 1000]);
  assert.deepEqual(logScale(1, 200, 2).ticks, [1, 4, 16, 64, 256]);
  assert.deepEqual(logScale(Infinity, -Infinity, 10).ticks, [1, 10]);
});

test('a panel has its own time range only while the dashboard’s is relative', () => {
  const p = convert({ type: 'stat', targets: series('up'), timeFrom: '10s', timeShift: '1m' }),
    range = { fromMs: 100_000, toMs: 900_000 };
  assert.deepEqual(panelRange(p, range, true), { fromMs: 830_000, toMs: 840_000 });
  assert.deepEqual(panelRange(p, range, false), { fromMs: 40_000, toMs: 840_000 });
});

test('a table saved by an earlier release displays as before', () => {
  const overrides = [
    { by: 'name', match: 'Value #A', name: 'Used', order: 0 },
    { by: 'name', match: 'host', order: 1 },
    { by: 'query', match: 'B', hidden: true },
  ];
  assert.deepEqual(
    lines(
      readPanel(
        { type: 'table', unit: 'bytes', queries: [{ expr: 'used' }, { expr: 'used' }], overrides },
        1,
      ),
    ),
    ['Used|host', '20 B|b', '4 B|a'],
  );
});

test('the report counts panels and variables apart, and names a tabular join of three tables', () => {
  const joined = (...exprs: string[]): object => ({
      type: 'table',
      targets: rows(...exprs),
      transformations: steps({ joinByField: { byField: 'host', mode: 'outerTabular' } }),
    }),
    { report } = imported(
      {},
      {
        timezone: 'utc',
        templating: { list: [{ name: 'pod', type: 'textbox' }] },
        panels: [
          { type: 'row', repeat: 'absent' },
          joined('used', 'size'),
          joined('used', 'size', 'info'),
        ],
      },
    );
  assert.equal(reportLine(report), '2 panels: 1 unchanged, 1 changed. 1 variable: 1 unchanged.');
});

test('stats stay readable however many share a panel', () => {
  for (const count of [2, 3, 7, 24, 500])
    for (const [width, height] of [
      [150, 60],
      [400, 180],
      [1200, 60],
    ] as const) {
      const grid = statGrid({ count, width, height, isGauge: false, hasCaptions: true });
      assert.ok(
        grid.cellWidth >= 96 && grid.cellHeight >= (grid.isList ? 18 : 40),
        `${count} in ${width}x${height}`,
      );
    }
  assert.equal(
    statGrid({ count: 4, width: 400, height: 180, isGauge: false, hasCaptions: true }).isList,
    false,
  );
});

const NESTED = {
  type: 'table',
  targets: rows('used', 'size'),
  options: { sortBy: [{ displayName: 'host' }] },
  transformations: steps({
    joinByField: { byField: 'host' },
    calculateField: { mode: 'binary', binary: { left: 'Value #A', right: '2' } },
    sortBy: { sort: [{ field: 'host' }] },
    ...only('host'),
  }),
  fieldConfig: {
    defaults: { custom: { align: 'left' }, thresholds: { steps: [{ color: 'red' }] } },
    overrides: [override('host', 'decimals', 1)],
  },
};
const objectsIn = (json: unknown): Record<string, unknown>[] =>
  typeof json !== 'object' || !json
    ? []
    : [
        ...(Array.isArray(json) ? [] : [json as Record<string, unknown>]),
        ...Object.values(json).flatMap(objectsIn),
      ];

test('the report names an unknown setting at any depth', () => {
  assert.equal(imported(NESTED).report.items[0]!.verdict, 'taken');
  for (const i of objectsIn(NESTED).keys()) {
    const panel = structuredClone(NESTED);
    objectsIn(panel)[i]!['novelty'] = 1;
    const { verdict, notes } = imported(panel).report.items[0]!;
    assert.match(`${verdict} ${notes}`, /^changed .*novelty = 1$/, JSON.stringify(panel));
  }
});

test('the report names unsupported values of known settings', () => {
  for (const [name, settings] of Object.entries({
    regression: { transformations: steps({ regression: {} }) },
    windowFunctions: { transformations: steps({ calculateField: { mode: 'windowFunctions' } }) },
    'footer.show': { options: { footer: { show: true } } },
    showHeader: { options: { showHeader: false } },
    symlog: {
      type: 'timeseries',
      fieldConfig: { defaults: { custom: { scaleDistribution: { type: 'symlog' } } } },
    },
    'null as zero': { type: 'graph', nullPointMode: 'null as zero' },
    __user: { targets: series('up{user="${__user.login}"}') },
  })) {
    const { verdict, notes } = imported({ type: 'table', targets: series('up'), ...settings })
      .report.items[0]!;
    assert.ok(verdict === 'changed' && notes.join().includes(name), `${name}: ${notes}`);
  }
});

test('malformed settings never break the import or the display', () => {
  property(500, (r) => {
    const panel = {
        ...structuredClone(NESTED),
        type: r.pick(['table', 'stat', 'graph', 'state-timeline']),
      },
      target = r.pick(objectsIn(panel));
    target[r.pick(Object.keys(target))] = r.pick([null, -1, true, [], [null], {}, r.text(6)]);
    assert.ok(
      displayed(convert(panel), source)
        .flat()
        .every((text) => typeof text === 'string'),
    );
  });
});
