import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hex, shownKey, shownValue } from '../../src/pages/queue/bytes.ts';

const record = { partition: 0, offset: 1, time_ms: 0, headers: [] };

test('values are shown as text, as JSON in lines and as bytes', () => {
  assert.equal(shownValue({ ...record, value: '{"a":1}' }, 'text'), '{"a":1}');
  assert.equal(shownValue({ ...record, value: '{"a":1}' }, 'json'), '{\n  "a": 1\n}');
  assert.equal(shownValue({ ...record, value: 'no json' }, 'json'), 'no json');
  assert.match(shownValue({ ...record, value: 'ab' }, 'hex'), /^0000 {2}61 62 +ab$/);
  assert.match(shownValue({ ...record, value_base64: '/wA=' }, 'text'), /^0000 {2}ff 00 +\.\.$/);
  assert.equal(shownKey({ ...record, key_base64: '/wA=' }), 'ff 00');
  assert.equal(hex(new Uint8Array(17)).split('\n').length, 2);
});

test('the JSON view changes only white space', () => {
  const json = (value: string) => shownValue({ ...record, value }, 'json');
  assert.equal(
    json('{"id":12345678901234567890, "f":1.10}'),
    '{\n  "id": 12345678901234567890,\n  "f": 1.10\n}',
  );
  const nested = { a: [1, [], {}, { b: ' x, "y": [\\' }], c: null };
  assert.equal(json(JSON.stringify(nested, null, 7)), JSON.stringify(nested, null, 2));
});

test('a tombstone differs from an empty value', () => {
  for (const form of ['text', 'json', 'hex'] as const) {
    assert.equal(shownValue({ ...record, value: null }, form), '(tombstone)');
    assert.equal(shownValue({ ...record, value: '' }, form), '');
  }
});
