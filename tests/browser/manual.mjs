// The embedded manual: help links, links between its pages and its layout.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { noSideways, picture, watched } from './tools.mjs';

const ROUTES = readFileSync(new URL('../../web/src/routes.ts', import.meta.url), 'utf8');
const HELP_TARGETS = [...ROUTES.matchAll(/help: '(.+)'/g)].map((match) => '/docs/' + match[1]);

/** Follows every local link from `targets`, and returns the paths that it fetched. */
async function crawl(base, targets) {
  const bodies = new Map();
  const queue = new Set(targets);
  for (const target of queue) {
    const [path, anchor] = target.split('#');
    if (!bodies.has(path)) {
      const response = await fetch(base + path);
      assert.equal(response.status, 200, path);
      const body = await response.text();
      bodies.set(path, body);
      if (!path.startsWith('/docs')) continue;
      assert.doesNotMatch(body, / style="|not run:/, path);
      for (const [, url] of body.matchAll(/ (?:href|src)="(?![a-z]+:)([^"]*)"/g))
        queue.add(url.startsWith('#') ? path + url : url);
    }
    if (anchor) assert.ok(bodies.get(path).includes(` id="${decodeURI(anchor)}"`), target);
  }
  return [...bodies.keys()];
}

export const journeys = [
  {
    name: 'manual: every help link, link and image is served',
    async run({ server }) {
      assert.equal(HELP_TARGETS.length, ROUTES.match(/^\s*path: '/gm).length);
      const paths = await crawl(server.base, ['/docs', ...HELP_TARGETS]);
      assert.ok(paths.includes('/docs/reference/limits'));
      assert.ok(paths.some((path) => path.endsWith('.webp')));
    },
  },
  {
    name: 'manual: help opens the section for the current page, also on a phone',
    async run({ browser, server }) {
      for (const narrow of [false, true]) {
        const { page, done } = await watched(browser, server.base, { narrow, light: narrow });
        await page.goto(server.base + '/targets');
        if (narrow) await page.getByRole('button', { name: 'More' }).click();
        const opened = page.waitForEvent('popup');
        await page.getByRole('link', { name: 'Help for this page' }).click();
        const help = await opened;
        await help.waitForLoadState();
        assert.equal(await help.locator(':target').innerText(), 'Scrape an exporter');
        await picture(help, narrow ? 'manual-390' : 'manual');
        for (const path of ['guide/instrument', 'guide/investigate', 'reference/troubleshooting']) {
          await page.goto(`${server.base}/docs/${path}`);
          await noSideways(page, path);
        }
        await done();
      }
    },
  },
];
