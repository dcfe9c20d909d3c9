import { test } from 'node:test';
import assert from 'node:assert/strict';
import { importGrafana, looksLikeGrafana, type Imported } from '../../src/lib/grafana/import.ts';
import { slotOfColour } from '../../src/lib/grafana/units.ts';
import type { Panel } from '../../src/lib/dash/model.ts';
import { displayed } from './displayed.ts';

const take = (json: unknown): Imported => {
  const r = importGrafana(json, 1_790_000_000_000);
  if (r instanceof Error) throw r;
  return r;
};
const one = (panel: object, schemaVersion = 39): [Panel, string[]] => {
  const i = take({
    title: 'T',
    schemaVersion,
    panels: [
      {
        title: 'P',
        gridPos: { x: 0, y: 0, w: 12, h: 8 },
        targets: [{ refId: 'A', expr: 'up' }],
        ...panel,
      },
    ],
  });
  return [i.dashboard.panels[0]!, i.report.items.find((x) => x.name === 'P')!.notes];
};
const override = (id: string, options: unknown, ...properties: [string, unknown][]): object => ({
  matcher: { id, options },
  properties: properties.map(([p, value]) => ({ id: p, value })),
});

// What Grafana 13 writes; before v2beta1 the plugin stood in `kind`.
const V2 = (beta: boolean): object => {
  const plugin = (kind: string, name: string): object =>
    beta ? { kind, group: name } : { kind: name };
  const panel = (id: number, title: string, type: string): object => ({
    kind: 'Panel',
    spec: {
      id,
      title,
      description: 'how warm',
      links: [{ title: 'Handbook', url: 'https://example.org/${host}' }],
      data: {
        kind: 'QueryGroup',
        spec: {
          queries: [
            {
              kind: 'PanelQuery',
              spec: {
                refId: 'A',
                hidden: false,
                query: {
                  ...plugin('DataQuery', 'prometheus'),
                  spec: { expr: 'oven_celsius{instance=~"$host"}', legendFormat: '{{oven}}' },
                },
              },
            },
          ],
          transformations: [],
          queryOptions: { interval: '1m' },
        },
      },
      vizConfig: {
        ...plugin('VizConfig', type),
        spec: { options: {}, fieldConfig: { defaults: { unit: 'celsius' }, overrides: [] } },
      },
    },
  });
  const item = (name: string, x: number, y: number): object => ({
    kind: 'GridLayoutItem',
    spec: { x, y, width: 12, height: 8, element: { kind: 'ElementReference', name } },
  });
  return {
    apiVersion: `dashboard.grafana.app/${beta ? 'v2beta1' : 'v2alpha1'}`,
    kind: 'Dashboard',
    metadata: { name: 'abc' },
    spec: {
      title: 'Kitchen',
      tags: ['oven'],
      annotations: [{ kind: 'AnnotationQuery', spec: { name: 'Batches', enable: true } }],
      links: [{ title: 'Others', type: 'dashboards', tags: ['oven'], url: '' }],
      timeSettings: { from: 'now-6h', to: 'now', autoRefresh: '30s', timezone: 'browser' },
      variables: [
        {
          kind: 'QueryVariable',
          spec: {
            name: 'host',
            hide: 'dontHide',
            sort: 'alphabeticalDesc',
            multi: true,
            includeAll: true,
            current: { value: ['$__all'] },
            query: {
              ...plugin('DataQuery', 'prometheus'),
              spec: beta
                ? { __legacyStringValue: 'label_values(up, instance)' }
                : { query: 'label_values(up, instance)' },
            },
          },
        },
        {
          kind: 'IntervalVariable',
          spec: {
            name: 'win',
            query: '1m,5m',
            auto: true,
            auto_count: 30,
            auto_min: '10s',
            current: { value: '$__auto' },
          },
        },
      ],
      elements: {
        a: panel(1, 'Heat', 'timeseries'),
        b: panel(2, 'Now', 'stat'),
        c: panel(3, 'Odd', 'candlestick'),
      },
      layout: {
        kind: 'RowsLayout',
        spec: {
          rows: [
            {
              kind: 'RowsLayoutRow',
              spec: {
                title: 'Ovens',
                collapse: true,
                layout: {
                  kind: 'GridLayout',
                  spec: { items: [item('a', 0, 0), item('b', 12, 0)] },
                },
              },
            },
            {
              kind: 'RowsLayoutRow',
              spec: {
                title: 'More',
                layout: {
                  kind: 'TabsLayout',
                  spec: {
                    tabs: [
                      {
                        kind: 'TabsLayoutTab',
                        spec: {
                          title: 'Tab',
                          layout: {
                            kind: 'AutoGridLayout',
                            spec: {
                              maxColumnCount: 2,
                              items: [
                                { kind: 'AutoGridLayoutItem', spec: { element: { name: 'c' } } },
                                { kind: 'AutoGridLayoutItem', spec: { element: { name: 'gone' } } },
                              ],
                            },
                          },
                        },
                      },
                    ],
                  },
                },
              },
            },
          ],
        },
      },
    },
  };
};
test('the schema with elements and layout is read, and what it loses is said', () => {
  for (const beta of [true, false]) {
    const json = V2(beta),
      i = take(json),
      d = i.dashboard,
      heat = d.panels.find((p) => p.title === 'Heat')!;
    assert.ok(looksLikeGrafana(json));
    assert.deepEqual(
      [d.title, d.time.from, d.refresh_s, d.tags[0]],
      ['Kitchen', 'now-6h', 30, 'oven'],
    );
    assert.deepEqual(
      [heat.type, heat.unit, heat.interval, heat.w, heat.queries[0]!.legend],
      ['timeseries', 'celsius', '1m', 12, '{{oven}}'],
    );
    assert.deepEqual(heat.links, [{ title: 'Handbook', url: 'https://example.org/${host}' }]);
    assert.deepEqual(
      d.panels.filter((p) => p.type === 'row').map((p) => [p.title, p.collapsed]),
      [
        ['Ovens', true],
        ['More', false],
        ['Tab', false],
      ],
    );
    const host = d.variables.find((v) => v.name === 'host')!,
      win = d.variables.find((v) => v.name === 'win')!;
    assert.deepEqual(
      [host.query, host.sort, host.multi, host.value],
      ['label_values(up, instance)', 'name-down', true, ['$__all']],
    );
    assert.deepEqual([win.auto, win.autoLeast, win.value], [30, '10s', ['$__auto']]);
    assert.deepEqual(d.links, [{ title: 'Others', url: '/dash?tag=oven' }]);
    const notes = i.report.items.find((x) => x.kind === 'dashboard')!.notes.join('; ');
    assert.match(notes, /tabs are converted to rows.*“gone”.*Batches/s);
    assert.equal(i.report.items.find((x) => x.name === 'Odd')!.verdict, 'left');
  }
});
test('gauges of Grafana 6 keep unit, limits, value and steps, wherever that version wrote them', () => {
  const want = (p: Panel): unknown[] => [p.unit, p.min, p.max, p.calc, p.thresholds.length];
  const steps = [
      { color: 'green', value: null },
      { color: 'red', value: 90 },
    ],
    old = [
      { color: 'red', value: 90, index: 1 },
      { color: 'green', value: null, index: 0 },
    ];
  for (const more of [
    {
      options: {
        fieldOptions: {
          calcs: ['max'],
          defaults: { unit: 'percent', min: 0, max: 100, thresholds: steps },
        },
      },
    },
    {
      options: {
        fieldOptions: {
          calcs: ['max'],
          defaults: { unit: 'percent', min: 0, max: 100 },
          thresholds: old,
        },
      },
    },
    {
      options: {
        minValue: 0,
        maxValue: 100,
        thresholds: old,
        valueOptions: { unit: 'percent', stat: 'max' },
      },
    },
    {
      'options-gauge': {
        minValue: 0,
        maxValue: 100,
        thresholds: old,
        unit: 'percent',
        stat: 'max',
      },
    },
  ])
    assert.deepEqual(
      want(one({ type: 'gauge', ...more }, 21)[0]),
      ['percent', 0, 100, 'max', 2],
      JSON.stringify(more),
    );
});
test('a number without colours has no thresholds', () => {
  const thresholds = {
      mode: 'absolute',
      steps: [
        { color: 'green', value: null },
        { color: 'red', value: 80 },
      ],
    },
    stat = (colorMode: string): Panel =>
      one({ type: 'stat', options: { colorMode }, fieldConfig: { defaults: { thresholds } } })[0];
  assert.equal(stat('none').thresholds.length, 0);
  assert.equal(stat('value').thresholds.length, 2);
});
test('a total beside a stack, colours, axes and what is sent stay what they were', () => {
  const [p, notes] = one({
    type: 'timeseries',
    fieldConfig: {
      defaults: { custom: { stacking: { mode: 'normal', group: 'A' }, fillOpacity: 40 } },
      overrides: [
        override(
          'byName',
          'Total',
          ['color', { mode: 'fixed', fixedColor: '#E0F9D7' }],
          ['custom.fillOpacity', 0],
          ['custom.stacking', { group: false, mode: 'normal' }],
        ),
        override('byRegexp', '/sent/', ['custom.transform', 'negative-Y'], ['custom.lineWidth', 3]),
        override(
          'byFrameRefID',
          'A',
          ['displayName', 'of ${__field.labels.job}'],
          ['unit', 'bytes'],
          ['custom.axisPlacement', 'right'],
        ),
        override('byValue', { op: 'gte' }, ['links', []]),
      ],
    },
  });
  assert.deepEqual(p.overrides, [
    { by: 'name', match: 'Total', colour: 3, draw: 'lines', apart: true },
    { by: 'regex', match: '/sent/', flip: true },
    { by: 'query', match: 'A', name: 'of ${__field.labels.job}', unit: 'bytes', right: true },
  ]);
  assert.deepEqual(notes, ['override not converted: links for byValue']);
});
test('aliases of the old graph: colours, the right axis with its unit, dashes', () => {
  const [p] = one({
    type: 'graph',
    yaxes: [{ format: 'short' }, { format: 'percent' }],
    aliasColors: { errors: '#bf1b00' },
    seriesOverrides: [
      { alias: '/load.*/', yaxis: 2, dashes: true, linewidth: 2 },
      { alias: 'all', stack: false },
    ],
  });
  assert.deepEqual(p.overrides, [
    { by: 'name', match: 'errors', colour: 4 },
    { by: 'regex', match: '/load.*/', right: true, unit: 'percent', dashed: true },
    { by: 'name', match: 'all', apart: true },
  ]);
});
test('columns of tables are named, ordered, hidden and measured as in the file', () => {
  const targets = ['A', 'C'].map((refId) => ({
    refId,
    expr: 'up',
    format: 'table',
    instant: true,
  }));
  const [p, notes] = one({
    type: 'table',
    targets,
    transformations: [
      { id: 'joinByField', options: { byField: 'pod' } },
      {
        id: 'organize',
        options: {
          renameByName: { 'Value #A': 'Used', 'Value #C': 'Used %', pod: 'Pod' },
          excludeByName: { job: true },
          indexByName: { pod: 0 },
        },
      },
    ],
    fieldConfig: {
      defaults: {},
      overrides: [override('byRegexp', '/%/', ['unit', 'percentunit'])],
    },
  });
  assert.deepEqual(
    displayed(p, () => ({
      series: [{ metric: { pod: 'web', job: 'shop' }, values: [[0, '0.5']] }],
    })).map((row) => [row[0], row[2], row[4]]),
    [
      ['Pod', 'Used', 'Used %'],
      ['web', '0.5', '50\u2009%'],
    ],
  );
  assert.deepEqual(notes, []);
  const [old] = one({
    type: 'table',
    styles: [
      { pattern: 'Value', alias: 'Free', type: 'number', unit: 'bytes', decimals: 1 },
      { pattern: 'Time', type: 'hidden' },
    ],
  });
  assert.deepEqual(old.overrides.reverse(), [
    { by: 'name', match: 'Value', name: 'Free', unit: 'bytes', decimals: 1 },
    { by: 'name', match: 'Time', hidden: true },
  ]);
});
test('words for values, of every version', () => {
  const up = { from: 1, to: 1, text: 'Up', tone: '' };
  const texts = (mappings: object[]): unknown =>
    one({ type: 'stat', fieldConfig: { defaults: { mappings } } })[0].texts;
  assert.deepEqual(
    texts([
      { type: 'value', options: { '1': { text: 'Up' }, '0': { text: 'Down', color: 'red' } } },
      { type: 'range', options: { from: 2, to: null, result: { text: 'Many' } } },
      { type: 'special', options: { match: 'null', result: { text: 'Silent' } } },
    ]),
    [
      { from: 0, to: 0, text: 'Down', tone: 'alarm' },
      up,
      { from: 2, to: null, text: 'Many', tone: '' },
      { from: null, to: null, text: 'Silent', tone: '' },
    ],
  );
  assert.deepEqual(texts([{ type: 1, value: '1', text: 'Up' }]), [up]);
  assert.deepEqual(
    one({
      type: 'singlestat',
      valueMaps: [
        { op: '=', value: '1', text: 'Up' },
        { op: '=', value: 'null', text: 'N/A' },
      ],
    })[0].texts,
    [up],
  );
});
test('links lead to the web or to dashboards here; those into Grafana are said', () => {
  const [p, notes] = one({
    type: 'stat',
    links: [
      { title: 'Wiki', url: 'https://example.org/a' },
      { title: 'Other', url: '/d/abc/other' },
      { title: 'Bad', url: 'javascript:alert(1)' },
    ],
  });
  assert.deepEqual(p.links, [
    { title: 'Wiki', url: 'https://example.org/a' },
    { title: 'Other', url: '/dash/abc' },
  ]);
  assert.equal(notes.length, 1);
});
test('colours become the nearest of ours', () => {
  for (const [c, slot] of [
    ['red', 4],
    ['dark-blue', 1],
    ['#FF9830', 2],
    ['super-light-green', 3],
    ['rgb(200, 200, 210)', 8],
    ['purple', 5],
    ['', 0],
    ['var', 0],
  ] as const)
    assert.equal(slotOfColour(c), slot, c);
});
