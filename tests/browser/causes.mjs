// From an alarm to its cause and its incident, and "What changed?", on a server of their own.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { startMock } from '../../web/dev/mock.mjs';
import { DEPLOYED_S, sendBadDeployment } from './cause_data.mjs';
import { poster } from './entity_data.mjs';
import { guidePicture } from './guide.mjs';
import { startBinary } from './server.mjs';
import { noSideways, picture, signIn, text, unspoken, until, watched } from './tools.mjs';

const BLAMES_PAYMENTS = /^Likely cause[^]*payments \(production\)\s+(High|Medium) confidence/;
/** What each page shows only if it has data. */
const DATA = {
  metrics: '.uplot canvas',
  logs: '.lg-i, .uplot canvas',
  traces: '.tr-list tbody a, .uplot canvas',
  services: '.change-list li',
};

const shows = (page, pattern, selector = 'main') =>
  until(`${pattern} on ${page.url()}`, async () => pattern.test(await text(page, selector)));
const link = (page, name) => page.locator('main').getByRole('link', { name });

async function checkLayout(page, name) {
  assert.deepEqual(await unspoken(page), [], name);
  await picture(page, name);
  await page.setViewportSize({ width: 390, height: 844 });
  await until('no sideways scrolling', () => noSideways(page, name).then(() => true));
  await page.setViewportSize({ width: 1440, height: 900 });
}

async function followEvidence(page) {
  const urls = await page.locator('.evidence a').evaluateAll((links) => links.map((a) => a.href)),
    pageOf = (url) => new URL(url).pathname.split('/')[1];
  for (const url of new Set(urls)) {
    await page.goto(url);
    await page.locator('main').locator(DATA[pageOf(url)]).first().waitFor();
  }
  assert.deepEqual([...new Set(urls.map(pageOf))].sort(), Object.keys(DATA).sort());
}

async function whatChanged(page, base, nowMs) {
  const deployedMs = nowMs - DEPLOYED_S * 1000;
  // The filter would hide the evidence if its links kept it.
  await page.goto(`${base}/services/web?env=production&t=${deployedMs}..${nowMs}&f=service:web`);
  await link(page, 'What changed?').click();
  await shows(page, BLAMES_PAYMENTS, '.causes');
  await page.reload();
  await shows(page, BLAMES_PAYMENTS, '.causes');
  assert.equal(await text(page, 'main option:checked'), 'web (production)');
  await checkLayout(page, 'what-changed');
  await followEvidence(page);

  await page.goto(`${base}/services/web?t=${deployedMs - 300_000}..${deployedMs - 60_000}`);
  await shows(page, /web/, 'h1');
  await page.keyboard.press('/');
  await page.getByRole('dialog').getByRole('combobox').fill('root cause');
  await page.getByRole('option', { name: 'What changed?' }).click();
  await shows(page, /^No likely cause found/, '.causes');
  assert.match(page.url(), /entity=web/);

  await page.goto(`${base}/causes?t=now-9d..now-8d`);
  await shows(page, /^No likely cause found[^]*Not fully examined[^]*Traces: \w/, '.causes');
}

async function incident(page, base, post) {
  for (const [name, service] of [
    ['Checkout errors', 'web'],
    ['Payment errors', 'payments'],
  ])
    await post('/api/v1/belfry/alarm-definitions', {
      name,
      severity: 'HIGH',
      indicator: 'error_rate',
      entity: { name: service, environment: 'production' },
      threshold: 0.05,
      for_ms: 0,
      interval_ms: 1000,
    });
  await page.goto(base);
  await shows(page, /\d alarms[^]*Likely cause: .*payments/, '.open-incidents');
  await checkLayout(page, 'home-incident');

  await page.goto(`${base}/alarms`);
  await page.locator('.arow.nested', { hasText: 'Checkout errors' }).click();
  await shows(page, BLAMES_PAYMENTS, '.causes');
  await page.locator('.incident-row button').click();
  await until('the incident collapses', async () => !(await page.locator('.nested').count()));
  await checkLayout(page, 'alarm-cause');

  await link(page, 'web (production)').first().click();
  await shows(page, BLAMES_PAYMENTS, '.entity .causes');
  await link(page, /^Incident with \d alarms/).click();
  await shows(page, /2\.1\.0[^]*Fired: web/, '[aria-label=Timeline]');
  await shows(page, BLAMES_PAYMENTS, '.causes');
  await guidePicture(page, 'incident');
  await checkLayout(page, 'incident');
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Export Markdown' }).click();
  assert.match(readFileSync(await (await download).path(), 'utf8'), /^# [^]*payments[^]*Timeline/);

  // Without a cause, the page leads with what the first alarm says. Either one may fire first.
  const detail = /belfry\/incidents\/[^/]+$/;
  await page.route(detail, async (route) =>
    route.fulfill({ json: { ...(await (await route.fetch()).json()), cause: null } }),
  );
  await page.reload();
  await shows(page, /^(web|payments) \(production\): .* of requests fail/, '.alarm-lead');
  await shows(page, /Timeline[^]*No likely cause found/, '.cause-page');
  await page.unroute(detail);

  await link(page, /^Incidents/).click();
  await shows(page, /OPEN[^]*Likely cause: .*payments/, '.incident-list');
  await page.goto(`${base}/incidents?env=staging`);
  await shows(page, /^(?![^]*payments)[^]*\d incidents?, \d open/);
}

async function earlierFiring(page, base, post) {
  const setBacklog = (value) =>
    post('/api/v1/import/prometheus', `backlog{service="web",environment="production"} ${value}\n`);
  await setBacklog(9);
  await post('/api/v1/belfry/alarm-definitions', {
    name: 'Backlog',
    language: 'promql',
    expression: 'backlog > 5',
    for_ms: 0,
    keep_firing_for_ms: 0,
    interval_ms: 1000,
  });
  await page.goto(`${base}/alarms?q=Backlog`);
  await page.locator('.arow .name').click();
  await page.goto(`${page.url()}&refresh=1s`);
  await shows(page, /compared with/, '.causes');
  await setBacklog(0);
  await shows(page, /OK/, '.dhead');
  await shows(page, /compared with/, '.causes');
  await setBacklog(7);
  await shows(page, /FIRING/, '.dhead');
  await page.locator('.hist').getByRole('link', { name: 'Cause' }).nth(1).click();
  await shows(page, /When it fired at/, '.alarm-lead');
  await shows(page, /compared with/, '.causes');
}

async function groupByIncident(page, base, post) {
  await post(
    '/api/v1/belfry/routing',
    { yaml: 'route:\n  receiver: ops\n  group_by: [alertname]\nreceivers:\n- name: ops\n' },
    'PUT',
  );
  await page.goto(`${base}/alarms/notifications?tab=routing`);
  await page.getByLabel('One notification per incident').check();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await until('the route is saved', async () => {
    const { route } = await (await page.request.get(`${base}/api/v1/belfry/routing`)).json();
    return route.group_by.join() === 'incident';
  });
}

async function badDeployment({ browser }) {
  // The load of the test machine must not be a candidate.
  const server = await startBinary(['--set', 'host.enabled=false']);
  let traffic;
  try {
    const { page, done } = await watched(browser, server.base);
    await signIn(page, server);
    const post = await poster(page, server.base),
      nowMs = Date.now();
    const catchUp = await sendBadDeployment(post, nowMs);
    // Silence would be a change of its own.
    traffic = setInterval(() => catchUp().catch(console.error), 2000);
    await incident(page, server.base, post);
    await earlierFiring(page, server.base, post);
    clearInterval(traffic);
    await whatChanged(page, server.base, nowMs);
    await groupByIncident(page, server.base, post);
    await done();
  } finally {
    clearInterval(traffic);
    await server.stop();
  }
}

async function missingAnalysis({ browser }) {
  const mock = await startMock();
  try {
    const { page, done } = await watched(browser, mock.base);
    for (const [status, expected] of [
      ['queued', /is pending/],
      ['failed', /failed: timeout/],
      ['disabled', /is disabled/],
      ['none', /No analysis is stored/],
    ]) {
      const json = { status, error: 'timeout', analyses: [], incident: null };
      await page.route('**/alarms/*/insights?*', (route) => route.fulfill({ json }));
      await page.goto(`${mock.base}/services/checkout`);
      await shows(page, expected, '.causes');
    }
    await link(page, 'Analyze now').click();
    await shows(page, /^Likely cause/, '.causes');
    await done();
  } finally {
    await mock.stop();
  }
}

export const journeys = [
  { name: 'causes: an alarm says why it has no analysis', mock: true, run: missingAnalysis },

  {
    name: 'guide screenshots: causes and the incident of a bad deployment',
    run: badDeployment,
  },
];
