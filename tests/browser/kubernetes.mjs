// The Kubernetes overview and the pages of its objects, on a server that watches a mock cluster.
import assert from 'node:assert/strict';
import { poster } from './entity_data.mjs';
import { startKubernetes, usageSamples } from './kubernetes_data.mjs';
import { startBinary } from './server.mjs';
import { noSideways, picture, signIn, text, unspoken, until, watched } from './tools.mjs';

/** @typedef {import('playwright-core').Page} Page */

/** @type {(page: Page, name: string) => Promise<void>} */
async function checkLayout(page, name) {
  assert.deepEqual(await unspoken(page), [], name);
  await picture(page, `kubernetes-${name}`);
  await page.setViewportSize({ width: 390, height: 844 });
  await until('no sideways scrolling', () => noSideways(page, name).then(() => true));
  await page.setViewportSize({ width: 1440, height: 900 });
}

/** @type {(page: Page, base: string, deletePod: (name: string) => void) => Promise<void>} */
async function investigate(page, base, deletePod) {
  /** @type {(panel: string, pattern: RegExp) => Promise<void>} */
  const shows = (panel, pattern) =>
    until(`${pattern} in ${panel}`, async () =>
      pattern.test(await text(page, `section[aria-label="${panel}"]`)),
    );
  /** @param {string} name */
  const open = (name) => page.getByRole('link', { name, exact: true }).first().click();

  await page.goto(`${base}/kubernetes?refresh=1s&t=now-5m..now`);
  await shows('Nodes', /node-3\s+NotReady[^]*node-1\s+Ready/);
  await shows(
    'Workloads',
    /CrashLoopBackOff\s+1\/2\s+7[^]*report-291 failed: BackoffLimitExceeded[^]*ImagePullBackOff[^]*Unschedulable[^]*Insufficient memory[^]*frontend/,
  );
  await shows('Pods', /3 failing\s+103 healthy[^]*10 of 106/);
  await shows('Kubernetes events', /^(?![^]*Pulled)[^]*Back-off restarting/);
  await checkLayout(page, 'overview');
  await open('shop');
  await shows('Pods', /2 failing\s+3 healthy/);
  await page.getByLabel('Namespace', { exact: true }).selectOption('apps');
  await shows('Kubernetes events', /No matching events/);
  await page.goBack();
  await shows('Kubernetes events', /BackOff/);
  await page.getByLabel('Find by name or status').fill('oomkilled');
  await shows('Pods', /1 failing\s+Name/);

  await open('checkout');
  await shows(
    'Kubernetes state',
    /^CrashLoopBackOff[^]*OOMKilled, exit code 137[^]*Ready replicas\s+1\/2[^]*app:1\.5\.0 \(1 pod/,
  );
  await shows('Kubernetes events', /Pulled/);
  await shows('Memory', /^(?=[^]*Usage 600\sMiB)(?=[^]*Request 512\sMiB)[^]*Limit 1\sGiB/);
  await checkLayout(page, 'workload');

  await open('checkout-7d9f8-1');
  await shows(
    'Kubernetes state',
    /Ready containers\s+0\/1[^]*250m \/ 1\s+300\sMiB \/ 256\sMiB \/ 512\sMiB/,
  );
  await checkLayout(page, 'pod');
  deletePod('checkout-7d9f8-1');
  await page.goto(`${page.url()}&refresh=1s`);
  await shows('Kubernetes state', /No longer reported[^]*CrashLoopBackOff/);

  await open('node-1');
  await shows('Kubernetes state', /1 failing\s+3 healthy[^]*1 of 32 allocatable/);
  await open('Infrastructure');
  await open('Workloads');
  await open('cart');
  // One of its pods has no limit, so the workload has none.
  await shows('Memory', /^(?![^]*Limit)[^]*Request 512\sMiB/);
}

/** @param {{ browser: import('playwright-core').Browser }} context */
async function run({ browser }) {
  const cluster = await startKubernetes(100),
    settings = [
      `kubeconfig=${cluster.kubeconfig}`,
      'kubernetes_state=true',
      'kubernetes_events=true',
      'interval=1s',
    ];
  let server;
  try {
    server = await startBinary(settings.flatMap((setting) => ['--set', `scrape.${setting}`]));
    const { page, done } = await watched(browser, server.base);
    await signIn(page, server);
    const post = await poster(page, server.base);
    await post('/api/v1/import/prometheus', usageSamples());
    await investigate(page, server.base, cluster.deletePod);
    await done();
  } finally {
    await server?.stop();
    cluster.stop();
  }
}

export const journeys = [
  { name: 'Kubernetes: from the overview to the reason for a crash loop', run },
];
