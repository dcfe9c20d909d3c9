import { test } from 'node:test';
import assert from 'node:assert/strict';
import { withBar } from '../../src/lib/trace/bar.ts';
import { conditionsOf, traceqlOf } from '../../src/lib/trace/chips.ts';
import { readFilters } from '../../src/lib/trace/typed.ts';

const chip = (name: string, value: string, not = false) => ({ name, value, not });

test('filters of the search bar join the conditions of a search', () => {
  const cart = chip('service', 'cart');
  assert.equal(withBar('', []), '');
  assert.equal(withBar('', [cart]), '{ resource.service.name = "cart" }');
  assert.equal(
    withBar('{ status = error }', [cart, chip('hostname', 'tower-1', true)]),
    '{ status = error && resource.service.name = "cart" && resource.host.name != "tower-1" }',
  );
  assert.equal(
    withBar('', [cart, chip('service', 'a.b'), chip('service', 'c')]),
    '{ resource.service.name =~ "cart|a\\\\.b|c" }',
    'several values of one name are alternatives',
  );
  assert.equal(
    withBar('{ .a = 1 } >> { .b = 2 }', [cart]),
    '({ .a = 1 } >> { .b = 2 }) && { resource.service.name = "cart" }',
  );
  assert.equal(
    withBar('{ .a = 1 } | rate()', [cart]),
    '{ resource.service.name = "cart" } | { .a = 1 } | rate()',
  );
});

test('traces can be chosen by how many spans they have', () => {
  const c = readFilters('spans>20')[0]![0]!;
  assert.equal(traceqlOf([c]), '{ trace:spanCount > 20 }');
  assert.deepEqual(conditionsOf('{ trace:spanCount > 20 }'), [c]);
  assert.equal(traceqlOf(readFilters('spans=3').flat()), '{ trace:spanCount = 3 }');
});
