// Builds web/dist: hashed names, gzip -9, and manifest.txt, the table the server embeds.
//   node build.mjs            once
//   node build.mjs --watch    again on every change (serve with dev/mock.mjs or belfry --web-dir web/dist)
// manifest.txt: path <TAB> file <TAB> content-type <TAB> etag <TAB> immutable|no-cache <TAB> gzip|identity
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { manualSources, renderManual } from './manual.mjs';

const root = dirname(fileURLToPath(import.meta.url));
const dist = join(root, 'dist');
const TYPES = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.webp': 'image/webp',
};
// Page paths that answer with index.html come from the route table itself, so that a new page is one row there.
const pagePaths = () =>
  [...readFileSync(join(root, 'src/routes.ts'), 'utf8').matchAll(/^\s*path: '(\/[^']*)'/gm)].map(
    (m) => m[1],
  );
// Pages that have something below them (`deep: true`) answer for all of it: `/dash/*`.
const deepPaths = () =>
  [
    ...readFileSync(join(root, 'src/routes.ts'), 'utf8').matchAll(
      /(?:deep: true[^{}]*?\n\s*path|alias): '(\/[^']*)'/g,
    ),
  ].map((m) => m[1] + '/*');
const hash = (bytes) => createHash('sha256').update(bytes).digest('hex').slice(0, 12);
// memLevel sets the block size, and the best one differs between files.
const compress = (bytes) =>
  [3, 4, 5, 6, 7, 8, 9]
    .map((memLevel) => gzipSync(bytes, { level: 9, memLevel }))
    .reduce((best, packed) => (packed.length < best.length ? packed : best));

async function once() {
  const common = {
    absWorkingDir: root,
    bundle: true,
    minify: true,
    write: false,
    legalComments: 'none',
    target: 'es2022',
    logLevel: 'warning',
    outdir: 'dist/assets',
    metafile: true,
  };
  // What a trace that is saved as a page runs: one file, whose name the application has to know.
  const viewer = await build({
    ...common,
    entryPoints: { viewer: 'src/viewer/viewer.tsx' },
    format: 'iife',
    entryNames: '[name].[hash]',
    define: { 'process.env.NODE_ENV': '"production"' },
  });
  const app = await build({
    ...common,
    entryPoints: { main: 'src/main.tsx' },
    alias: { 'lru-cache': './src/editor/no_cache.ts' },
    format: 'esm',
    splitting: true,
    entryNames: '[name].[hash]',
    chunkNames: '[name].[hash]',
    define: {
      'process.env.NODE_ENV': '"production"',
      VIEWER_FILE: JSON.stringify(basename(viewer.outputFiles[0].path)),
    },
  });
  const css = await build({
    ...common,
    entryPoints: { app: 'app.css' },
    entryNames: '[name].[hash]',
  });
  const manualCss = await build({ ...common, entryPoints: ['manual.css'] });
  const theme = await build({
    ...common,
    entryPoints: { theme: 'src/theme_early.ts' },
    format: 'iife',
    entryNames: '[name].[hash]',
  });

  const files = new Map(); // path below dist -> bytes
  for (const out of [
    ...app.outputFiles,
    ...css.outputFiles,
    ...theme.outputFiles,
    ...viewer.outputFiles,
  ])
    files.set('assets/' + basename(out.path), Buffer.from(out.contents));
  // Which files the first page load needs, and each page after it: what their chunks import statically.
  // test/budget.mjs weighs them.
  const { outputs } = app.metafile;
  const loadedWith = (f, seen = new Set()) => {
    if (seen.has(f)) return seen;
    seen.add(f);
    for (const i of outputs[f].imports) if (i.kind === 'import-statement') loadedWith(i.path, seen);
    return seen;
  };
  const asset = (f) => 'assets/' + basename(f);
  const entries = Object.entries(outputs).filter(([, o]) => o.entryPoint);
  const main = entries.find(([, o]) => o.entryPoint === 'src/main.tsx')[0];
  const initial = loadedWith(main);
  // A lazily loaded chunk need not import the initial ones for their side effects, and their hashed names compress badly.
  const dropIfInitial = (statement, name) => (initial.has('dist/assets/' + name) ? '' : statement);
  for (const f of Object.keys(outputs)
    .filter((f) => !initial.has(f))
    .map(asset))
    files.set(f, Buffer.from(String(files.get(f)).replace(/import"\.\/([^"]+)";/g, dropIfInitial)));
  const mark = readFileSync(join(root, 'mark.svg'));
  files.set(`assets/mark.${hash(mark)}.svg`, mark);

  const named = (stem, ext) =>
    [...files.keys()].find((f) => new RegExp(`^assets/${stem}\\.[^.]+\\${ext}$`).test(f));
  // The application loads none of the manual's files, so they count toward no size budget.
  const manualAssets = new Map();
  const addManualAsset = (name, bytes) => {
    const file = 'assets/' + name.replace(/\.\w+$/, `.${hash(bytes)}$&`);
    manualAssets.set(file, bytes);
    return file;
  };
  const links = {
    'manual.css': addManualAsset('manual.css', manualCss.outputFiles[0].contents),
    'mark.svg': named('mark', '.svg'),
    'app.css': named('app', '.css'),
    'theme.js': named('theme', '.js'),
    'main.js': named('main', '.js'),
  };
  // A base path is put in front of these links by the server: it replaces `="/assets/` with `="<base_path>/assets/`.
  const template = (name) =>
    readFileSync(join(root, name), 'utf8').replace(/%(\w+\.\w+)%/g, (_, file) => '/' + links[file]);
  const manual = renderManual(
    template('manual.html'),
    (name, bytes) => '/' + addManualAsset(name, bytes),
  );
  const html = template('index.html').replace(
    '%icons%',
    readFileSync(join(root, 'icons.svg'), 'utf8').trim().replace(/\n/g, ''),
  );

  rmSync(dist, { recursive: true, force: true });
  mkdirSync(join(dist, 'assets'), { recursive: true });
  const rows = [];
  const add = (path, file, bytes, cache, encoding) =>
    rows.push([
      path,
      file,
      TYPES[extname(file.replace(/\.gz$/, ''))],
      `"${hash(bytes)}"`,
      cache,
      encoding,
    ]);
  writeFileSync(join(dist, 'index.html'), html);
  for (const path of [...pagePaths(), ...deepPaths()])
    add(path, 'index.html', html, 'no-cache', 'identity');
  for (const page of manual) {
    const file = page.urls[0].slice(1) + '.html.gz';
    mkdirSync(dirname(join(dist, file)), { recursive: true });
    writeFileSync(join(dist, file), gzipSync(page.html, { level: 9 }));
    for (const url of page.urls) add(url, file, page.html, 'no-cache', 'gzip');
  }
  for (const [file, bytes] of [...files, ...manualAssets].sort()) {
    const packed = compress(bytes);
    const gz = packed.length < bytes.length;
    writeFileSync(join(dist, gz ? file + '.gz' : file), gz ? packed : bytes);
    add('/' + file, gz ? file + '.gz' : file, bytes, 'immutable', gz ? 'gzip' : 'identity');
  }
  writeFileSync(join(dist, 'manifest.txt'), rows.map((r) => r.join('\t')).join('\n') + '\n');
  const beyond = (f) => [...loadedWith(f)].filter((g) => !initial.has(g)).map(asset);
  const pages = {};
  for (const [f, o] of entries) {
    const id = /^src\/pages\/([^/]+)\/\1\.tsx$/.exec(o.entryPoint)?.[1];
    if (id) pages[id] = beyond(f);
  }
  return {
    initial: [...[...initial].map(asset), links['app.css'], links['theme.js']],
    /** By id of the page: what opening it loads beyond `initial`. */
    pages,
    editor: beyond(entries.find(([, o]) => o.entryPoint === 'src/editor/promql.ts')[0]),
    files: [...files.keys()],
  };
}

export { once, dist };

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await once();
  if (process.argv.includes('--watch')) {
    const newest = () =>
      Math.max(
        ...[
          'app.css',
          'index.html',
          'icons.svg',
          'mark.svg',
          'manual.css',
          'manual.html',
          ...manualSources().map((f) => join('..', f)),
          ...readdirSync(join(root, 'src'), { recursive: true }).map((f) => join('src', f)),
        ].map((f) => statSync(join(root, f)).mtimeMs),
      );
    let built = newest();
    setInterval(() => {
      const t = newest();
      if (t > built) {
        built = t;
        once().then(
          () => console.log('built', new Date().toLocaleTimeString()),
          (e) => console.error(e.message),
        );
      }
    }, 500);
  }
}
