// Weighs what a browser loads: the first page load, each page when it is opened, and everything. Fails beyond the budget.
import { readFileSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { dist, once } from '../build.mjs';

const KB = 1024;
/**
 * In KiB after gzip. `initial` is loaded with any page, `home` is all that the first sight of Home needs, `editor` comes with
 * the first focus of a query. `viewer` goes into traces that are saved as pages; no page runs it, so it is not in `all`.
 * `fleet` is the code that only Agents, Uptime, Schedules, the agent installer and widgets/fleet.tsx load. It is not in
 * `all` either.
 */
const BUDGET = { initial: 150, home: 150, editor: 160, viewer: 24, fleet: 22, all: 527 };
/** What opening a page loads beyond `initial`: its own chunk and all that this imports. About a fifth is spare. */
const PAGE_BUDGET = {
  add: 12,
  agents: 12,
  alarms: 83,
  calls: 6,
  cardinality: 8,
  dash: 101,
  home: 16,
  hosts: 16,
  live: 74,
  logs: 28,
  metrics: 60,
  queue: 42,
  nodes: 6,
  rules: 6,
  schedules: 21,
  search: 3,
  services: 50,
  settings: 8,
  status: 8,
  targets: 12,
  traces: 30,
  uptime: 20,
};
const { initial, pages, editor, fleet, files } = await once();
const size = (f) => {
  const packed = join(dist, f + '.gz');
  return readFileSync(existsSync(packed) ? packed : join(dist, f)).length;
};
const sum = (list) => list.reduce((s, f) => s + size(f), 0);
const html = gzipSync(readFileSync(join(dist, 'index.html')), { level: 9 }).length;
let bad = 0;
function weigh(name, bytes, budget) {
  const over = !(bytes <= budget * KB); // a page without a budget is over it, too
  bad += Number(over);
  console.log(
    `${over ? 'OVER ' : 'ok   '} ${name.padEnd(16)} ${(bytes / KB).toFixed(1).padStart(6)} KiB gzip of ${budget}`,
  );
}
weigh('initial', sum(initial) + html, BUDGET.initial);
weigh('initial + home', sum([...initial, ...pages.home]) + html, BUDGET.home);
for (const [id, list] of Object.entries(pages)) weigh('page ' + id, sum(list), PAGE_BUDGET[id]);
for (const id of Object.keys(PAGE_BUDGET))
  if (!pages[id]) {
    console.log('no chunk of its own:', id);
    bad++;
  }
weigh('query editor', sum(editor), BUDGET.editor);
const viewer = files.filter((f) => f.startsWith('assets/viewer.'));
weigh('saved trace', sum(viewer), BUDGET.viewer);
weigh('fleet', sum(fleet), BUDGET.fleet);
weigh('all', sum(files) - sum(viewer) - sum(fleet) + html, BUDGET.all);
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
