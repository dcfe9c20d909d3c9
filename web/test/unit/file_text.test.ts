import { test } from 'node:test';
import assert from 'node:assert/strict';
import { fileText } from '../../src/lib/file_text.ts';
import { looksLikeGrafana } from '../../src/lib/grafana/import.ts';

test('an opened file gives the same text in every common encoding', async () => {
  for (const bytes of [
    [0x5a, 0xc3, 0xbc],
    [0xef, 0xbb, 0xbf, 0x5a, 0xc3, 0xbc],
    [0x5a, 0xfc],
    [0xff, 0xfe, 0x5a, 0, 0xfc, 0],
    [0xfe, 0xff, 0, 0x5a, 0, 0xfc],
  ])
    assert.equal(await fileText(new Blob([new Uint8Array(bytes)])), 'Zü');
});

test('a Belfry dashboard without "format" is not imported as Grafana’s, which would drop its queries', () => {
  assert.equal(looksLikeGrafana({ panels: [{ queries: [{ expr: 'up' }] }] }), false);
  assert.equal(looksLikeGrafana({ panels: [{ targets: [{ expr: 'up' }] }] }), true);
});
