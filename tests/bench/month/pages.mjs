// Loads every page at 30 and 90 days from BASE_URL, and prints when its last response arrived. See pages.py.
import { readFileSync } from 'node:fs';
import { launch } from '../../browser/browser.mjs';

const QUIET_MS = 500;
const ENTITIES = ['/services/payment', '/hosts/web-0'];
const only = process.argv.slice(2);
const browser = await launch();
const context = await browser.newContext({
  baseURL: process.env.BASE_URL,
  extraHTTPHeaders: JSON.parse(process.env.HEADERS),
  viewport: { width: 1440, height: 900 },
});

/** Polling is not part of loading, so a repeated request does not count. */
async function load(path, days) {
  const page = await context.newPage(),
    pending = new Map(),
    seen = new Set(),
    failures = [];
  let firstMs = 0,
    lastMs = Date.now(),
    slowest = { ms: 0, text: '' };
  const describe = (request) =>
    decodeURIComponent(
      `${request.url().slice(process.env.BASE_URL.length)} ${request.postData() ?? ''}`,
    );
  page.on('request', (request) => {
    const key = describe(request).replace(/\d{10}[.\d]*/g, '');
    if (!request.url().includes('/api/') || request.resourceType() === 'eventsource') return;
    if (seen.has(key)) return;
    seen.add(key);
    firstMs ||= Date.now();
    pending.set(request, Date.now());
  });
  const finish = async (request) => {
    if (!pending.has(request)) return;
    lastMs = Date.now();
    const ms = Math.round(request.timing().responseEnd),
      status = (await request.response())?.status() ?? 0;
    if (ms > slowest.ms) slowest = { ms, text: describe(request) };
    if (status >= 400) failures.push(`HTTP ${status} ${describe(request)}`);
    pending.delete(request);
  };
  page.on('requestfinished', finish).on('requestfailed', finish);
  await page.goto(`${path}${path.includes('?') ? '&' : '?'}t=now-${days}d..now`);
  while (!firstMs || pending.size > 0 || Date.now() - lastMs < QUIET_MS)
    await page.waitForTimeout(50);
  const tabs = await page.$$eval('main a[href*="tab="]', (links) =>
    links.map((link) => new URL(link.href).searchParams.get('tab')),
  );
  if (process.env.PICTURES)
    await page.screenshot({
      path: `${process.env.PICTURES}/${days}${path.replace(/\W/g, '-')}.png`,
    });
  await page.close();
  return { ms: lastMs - firstMs, slowest, failures, tabs: new Set(tabs) };
}

const routes = readFileSync(new URL('../../../web/src/routes.ts', import.meta.url), 'utf8'),
  paths = [...[...routes.matchAll(/^ +path: '(.+)'/gm)].map((match) => match[1]), ...ENTITIES];
let hasFailed = false;
for (const path of paths) {
  if (only.length > 0 && !only.some((part) => path.includes(part))) continue;
  for (const days of [30, 90]) {
    const { ms, slowest, failures, tabs } = await load(path, days);
    console.log(
      `  ${path}, ${days} days: ${ms} ms; slowest request ${slowest.ms} ms${slowest.ms > 300 ? `, ${slowest.text.slice(0, 240)}` : ''}`,
    );
    for (const failure of failures) console.log(`    ${failure.slice(0, 240)}`);
    hasFailed ||= failures.length > 0;
    if (days === 30 && ENTITIES.includes(path))
      paths.push(...[...tabs].map((tab) => `${path}?tab=${tab}`));
  }
}
await browser.close();
process.exitCode = hasFailed ? 1 : 0;
