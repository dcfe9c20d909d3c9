import { test } from 'node:test';
import assert from 'node:assert/strict';
import { fileName, plainText, seriesSheet, toCsv, toTsv } from '../../src/lib/csv.ts';
import { lookOf, linkTo, openLinks, written } from '../../src/lib/dash/looks.ts';
import { readVariable } from '../../src/lib/dash/model.ts';
import { AUTO, choose, interpolate, optionsOfInterval, paceUse } from '../../src/lib/dash/vars.ts';
import {
  filterWords,
  keptAlarms,
  matchersOf,
  passes,
  searchWords,
  withFilters,
} from '../../src/lib/filters.ts';
import type { Alarm, AlarmState } from '../../src/lib/alarm_types.ts';
import { ALL_SHOWN, clicked, effective, isShown, single, toggle } from '../../src/lib/shown.ts';
import { shares } from '../../src/lib/series.ts';
import { Colours } from '../../src/lib/color.ts';

const chip = (name: string, value: string, not = false) => ({ name, value, not });
test('filters of the search bar stand in every selector, once', () => {
  const f = [chip('service', 'checkout')];
  assert.equal(
    withFilters('sum(rate(a_total{x="1"}[5m])) / sum(rate(b_total[5m]))', f),
    'sum(rate(a_total{x="1", service="checkout"}[5m])) / sum(rate(b_total{service="checkout"}[5m]))',
  );
  assert.equal(withFilters('up{service="checkout"}', f), 'up{service="checkout"}');
  assert.equal(
    withFilters('up', [chip('a', 'x.y'), chip('a', 'z'), chip('b', '1', true)]),
    'up{a=~"x\\\\.y|z", b!="1"}',
  );
  assert.equal(withFilters('time() - 5', f), 'time() - 5');
  assert.ok(passes({ a: 'z', b: '2' }, [chip('a', 'x'), chip('a', 'z'), chip('b', '1', true)]));
  assert.ok(!passes({ a: 'q' }, [chip('a', 'x')]));
  assert.equal(filterWords([chip('a', 'x'), chip('b', '1', true)]), 'a=x, b≠1');
});
test('filters of the search bar hold for alarms, and those of other states are counted', () => {
  const alarm = (state: AlarmState, labels: Record<string, string>): Alarm =>
      ({ state, labels }) as unknown as Alarm,
    list = [
      alarm('ALARM', { service: 'cart' }),
      alarm('OK', { service: 'cart', env: 'dev' }),
      alarm('OK', { service: 'cart-db' }),
      alarm('OK', {}),
    ],
    cart = [chip('service', 'cart')];
  const all = keptAlarms(list, cart, [], 10);
  assert.deepEqual([all.total, all.counts.ALARM, all.counts.OK], [2, 1, 1]);
  const ok = keptAlarms(list, cart, ['OK'], 10);
  assert.deepEqual([ok.total, ok.alarms, ok.counts.ALARM], [1, [list[1]], 1]);
  assert.equal(keptAlarms(list, [chip('service', 'cart', true)], [], 1).alarms.length, 1);
  assert.equal(keptAlarms(list, [chip('service', 'cart', true)], [], 1).total, 2);
  // The server's search may find too much, but never too little.
  assert.equal(searchWords([...cart, chip('env', 'dev', true)]), 'cart');
  assert.equal(searchWords([...cart, chip('service', 'web')]), '');
  assert.equal(matchersOf([...cart, chip('service', 'web')]), 'service=~"cart|web"');
  assert.equal(matchersOf([]), '');
});
test('a click leaves one series, with Ctrl it comes or goes; nothing chosen is ever nothing drawn', () => {
  const plain = { ctrlKey: false, metaKey: false, shiftKey: false },
    ctrl = { ...plain, ctrlKey: true },
    keys = ['a', 'b', 'c'],
    shown = (c: typeof ALL_SHOWN): string => keys.filter((k) => isShown(c, k)).join('');
  const one = clicked(ALL_SHOWN, 'a', plain);
  assert.equal(shown(one), 'a');
  assert.equal(shown(clicked(one, 'b', ctrl)), 'ab');
  assert.equal(shown(clicked(one, 'a', plain)), 'abc');
  assert.equal(shown(toggle(ALL_SHOWN, 'b')), 'ac');
  assert.equal(shown(effective(single(ALL_SHOWN, 'gone'), keys)), 'abc');
});
test('a chosen colour is given to its series, and to no other', () => {
  assert.deepEqual(new Colours().assign(['a', 'b', 'c'], [undefined, 1, 1]).slice(1, 2), [1]);
  assert.equal(new Set(new Colours().assign(['a', 'b', 'c'], [0, 1, 1])).size, 3);
});
test('values as CSV: quotes, no formulas, one row a time', () => {
  const sheet = seriesSheet({
    timesMs: [0, 60_000],
    series: [{ labels: { __name__: 'a', b: 'x"y' }, values: [1.5, null] }],
  });
  assert.equal(
    toCsv(sheet),
    'time,"a{b=""x""y""}"\r\n1970-01-01T00:00:00.000Z,1.5\r\n1970-01-01T00:01:00.000Z,\r\n',
  );
  for (const text of [
    '007',
    '1e5',
    '-5',
    '1,5',
    '1/2',
    '12:30',
    '5 %',
    '$5',
    'Dec 24',
    '1-Jan',
    'TRUE',
  ])
    assert.equal(plainText(text), `'${text}`);
  for (const text of ['', 'order 7', '7 orders', 'true story', '10:00:01 INFO x', 'e5', '=1'])
    assert.equal(plainText(text), text);
  assert.equal(toCsv({ head: ['n'], rows: [['=1+1'], [-2]] }), "n\r\n'=1+1\r\n-2\r\n");
  assert.equal(toTsv({ head: ['a', 'b'], rows: [['x\ty', 1]] }), 'a\tb\nx y\t1');
  assert.equal(fileName('CPU: Größe!', '.csv'), 'cpu-größe.csv');
});
test('overrides hold in order and see the names given before', () => {
  const o = [
    { by: 'name', match: 'Value #B', name: 'Used %' },
    { by: 'regex', match: '/%/', unit: 'ratio' },
    { by: 'query', match: 'B', right: true },
  ] as const;
  assert.deepEqual(lookOf('Value #B', 'B', o), { name: 'Used %', unit: 'ratio', right: true });
  assert.deepEqual(lookOf('x', 'A', o), { name: 'x' });
  assert.equal(
    lookOf('pod-web-1', '', [{ by: 'regex', match: 'pod-(.*)', name: '$1' }]).name,
    'web-1',
  );
  assert.deepEqual(lookOf('x', '', [{ by: 'regex', match: '(', hidden: true }]), { name: 'x' });
});
test('values in words, and links with the variables in them', () => {
  const texts = [
    { from: 1, to: 1, text: 'Up', tone: '' as const },
    { from: null, to: null, text: 'Silent', tone: '' as const },
  ];
  assert.equal(written(1, 'count', null, texts).text, 'Up');
  assert.equal(written(null, 'count', null, texts).text, 'Silent');
  assert.equal(written(2, 'count', null, texts).text, '2');
  const host = { values: ['a b', 'c'], texts: [], all: false, allValue: '', many: true };
  assert.equal(
    linkTo('https://example.org/${host}?from=$__from&x=$y', { host }, { fromMs: 5, toMs: 6 }),
    'https://example.org/a%20b%2Cc?from=5&x=$y',
  );
  assert.deepEqual(
    openLinks([
      { title: '', url: 'javascript:alert(1)' },
      { title: '', url: '${host}' },
    ]),
    [],
  );
});
test('intervals follow the time shown and how often samples come', () => {
  const v = readVariable({
      name: 'win',
      type: 'interval',
      query: '1m,5m',
      auto: 30,
      autoLeast: '10s',
    }),
    options = optionsOfInterval(v),
    values = { win: choose(v, options, [AUTO]) };
  const at = (hours: number, scrapeMs: number) => ({
    fromMs: 0,
    toMs: hours * 3_600_000,
    stepMs: 10_000,
    scrapeMs,
    title: '',
  });
  assert.deepEqual(
    options.map((o) => o.text),
    ['auto', '1m', '5m'],
  );
  assert.equal(interpolate('rate(a[$win])', values, at(1, 15_000)), 'rate(a[120s])');
  assert.equal(interpolate('rate(a[$win])', values, at(1, 60_000)), 'rate(a[240s])');
  assert.equal(interpolate('rate(a[$__rate_interval])', values, at(1, 60_000)), 'rate(a[240s])');
  assert.equal(paceUse('rate(a[$win])', values), 'window');
  assert.equal(paceUse('rate(a[${__interval}])', {}), 'window');
  assert.equal(paceUse('a[1h:$__interval]', {}), 'step');
  assert.equal(paceUse('rate(a[$__rate_interval])', {}), 'step');
  assert.equal(paceUse('rate(a[5m])', values), 'none');
});
test('shares of a sum, at each time; a total beside them is left as it is', () =>
  assert.deepEqual(
    shares(
      [
        [1, 2, null],
        [3, 0, null],
        [9, 9, 9],
      ],
      (i) => i < 2,
    ),
    [
      [0.25, 1, null],
      [0.75, 0, null],
      [9, 9, 9],
    ],
  ));
