// The source keeps its own rules: no way for markup out of data, no file without end, imports downward only.
import { test } from 'node:test';
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';

const SRC = process.env.WEB + '/src/';
const files = readdirSync(SRC, { recursive: true })
  .filter((f) => /\.tsx?$/.test(f))
  .map((f) => ({ f, text: readFileSync(SRC + f, 'utf8') }));
const LINES_MOST = 800,
  /** It has no code and no imports, so every folder may use it. */
  GENERATED_TYPES = 'api/types.ts';
// What a folder may import; a room not named here may import all of the rooms below pages.
const MAY: Record<string, RegExp> = {
  lib: /^lib\//,
  api: /^(lib|api|state\/url)/,
  state: /^(lib|api|state|routes|keys)/,
  draw: /^(lib|state|draw|parts)/,
  parts: /^(lib|state|api|parts|keys|routes|editor\/promql\.ts$)/,
  widgets: /^(lib|state|api|parts|draw|widgets|editor\/pxl\.ts$)/,
  editor: /^(lib|editor)/,
  shell: /^(lib|state|api|parts|draw|shell|keys|routes|pages\.ts$)/,
};

/** The files that a file imports, types and what is loaded later included. */
const importsOf = (f: string, text: string): string[] =>
  [...text.matchAll(/(?:from |import |import\()'(\.[^']+)'/g)].map((m) =>
    new URL(m[1]!, 'file:///src/' + f).pathname.replace('/src/', ''),
  );
/** The first way found from a file back to itself, or null. */
function circle(graph: ReadonlyMap<string, readonly string[]>): string[] | null {
  const done = new Set<string>();
  const visit = (f: string, way: readonly string[]): string[] | null => {
    if (way.includes(f)) return [...way.slice(way.indexOf(f)), f];
    if (done.has(f)) return null;
    for (const next of graph.get(f) ?? []) {
      const found = visit(next, [...way, f]);
      if (found) return found;
    }
    done.add(f);
    return null;
  };
  for (const f of graph.keys()) {
    const found = visit(f, []);
    if (found) return found;
  }
  return null;
}

test('no markup is made from strings and nothing is evaluated', () => {
  for (const { f, text } of files)
    for (const bad of [
      'innerHTML',
      'outerHTML',
      'insertAdjacentHTML',
      'dangerouslySetInnerHTML',
      'document.write',
      'eval(',
      'new Function',
      "setAttribute('style'",
      'srcdoc',
    ])
      assert.ok(!text.includes(bad), `${f} has ${bad}`);
});
test('nothing but our own origin is named', () => {
  for (const { f, text } of files)
    for (const m of text.matchAll(/https?:\/\/[^\s'"`$)]+/g))
      assert.match(m[0], /^http:\/\/(localhost:9100|…)/, `${f}: ${m[0]}`);
});
test('files stay short', () => {
  for (const { f, text } of files)
    assert.ok(f === GENERATED_TYPES || text.split('\n').length <= LINES_MOST, f);
});
test('imports go downward', () => {
  for (const { f, text } of files) {
    const room = f.split('/')[0]!,
      may = MAY[room];
    for (const target of importsOf(f, text)) {
      if (room !== 'pages' && room !== 'pages.ts')
        assert.ok(!target.startsWith('pages/'), `${f} imports ${target}`);
      if (room === 'pages' && target.startsWith('pages/'))
        assert.equal(
          target.split('/')[1],
          f.split('/')[1],
          `${f} imports another page's ${target}`,
        );
      if (may && target !== f && target !== GENERATED_TYPES)
        assert.match(target, may, `${f} imports ${target}`);
    }
  }
});
test('no file imports itself by way of others', () => {
  assert.deepEqual(
    circle(
      new Map([
        ['a', ['b']],
        ['b', ['c']],
        ['c', ['b']],
      ]),
    ),
    ['b', 'c', 'b'],
  );
  assert.deepEqual(circle(new Map(files.map(({ f, text }) => [f, importsOf(f, text)]))), null);
});
