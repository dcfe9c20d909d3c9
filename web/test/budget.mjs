// Weighs what a browser loads: the first page load and each page when it is opened. Fails beyond the budget.
import { readFileSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { dist, once } from '../build.mjs';

const KB = 1024;
/**
 * In KiB after gzip. `initial` is loaded with any page, `home` is all that the first sight of Home needs, `editor` comes with
 * the first focus of a query. `page` is what opening any page adds. `viewer` goes into traces that are saved as pages.
 */
const BUDGET = { initial: 150, home: 150, editor: 160, page: 101, viewer: 24 };
const { initial, pages, editor, files } = await once();
const size = (f) => {
  const packed = join(dist, f + '.gz');
  return readFileSync(existsSync(packed) ? packed : join(dist, f)).length;
};
const sum = (list) => list.reduce((s, f) => s + size(f), 0);
const html = gzipSync(readFileSync(join(dist, 'index.html')), { level: 9 }).length;
let bad = 0;
function weigh(name, bytes, budget) {
  const over = bytes > budget * KB;
  bad += Number(over);
  console.log(
    `${over ? 'OVER ' : 'ok   '} ${name.padEnd(16)} ${(bytes / KB).toFixed(1).padStart(6)} KiB gzip of ${budget}`,
  );
}
weigh('initial', sum(initial) + html, BUDGET.initial);
weigh('initial + home', sum([...initial, ...pages.home]) + html, BUDGET.home);
for (const [id, list] of Object.entries(pages)) weigh('page ' + id, sum(list), BUDGET.page);
weigh('query editor', sum(editor), BUDGET.editor);
const viewer = files.filter((f) => f.startsWith('assets/viewer.'));
weigh('saved trace', sum(viewer), BUDGET.viewer);
const manifest = readFileSync(join(dist, 'manifest.txt'), 'utf8').trim().split('\n');
for (const line of manifest) {
  const [path, file, type, etag, cache, enc] = line.split('\t');
  if (
    !path.startsWith('/') ||
    !existsSync(join(dist, file)) ||
    !type ||
    !/^"\w+"$/.test(etag) ||
    !/^(immutable|no-cache)$/.test(cache) ||
    !/^(gzip|identity)$/.test(enc)
  ) {
    console.log('bad manifest line:', line);
    bad++;
  }
}
const listed = new Set(manifest.map((l) => l.split('\t')[1]));
for (const f of readdirSync(join(dist, 'assets')))
  if (!listed.has('assets/' + f)) {
    console.log('not in the manifest:', f);
    bad++;
  }
process.exit(bad ? 1 : 0);
