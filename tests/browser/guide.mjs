// Follows the steps of docs/guide with the labels that it names, and takes its screenshots.
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startMock } from '../../web/dev/mock.mjs';
import { startBinary } from './server.mjs';
import { picture, PICTURES, signIn, text, until, watched } from './tools.mjs';

const CONTROLS = ':is(a, button):visible';
const BACKFILL_MS = 300_000;

/** `make screenshots` copies these files to docs/images. Playwright itself cannot write WebP. */
export async function guidePicture(page, name) {
  await page.mouse.move(0, 0);
  await picture(page, 'guide-' + name);
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send('Page.captureScreenshot', { format: 'webp', quality: 80 });
  writeFileSync(join(PICTURES, name + '.webp'), Buffer.from(data, 'base64'));
}

/** Clicks the links or buttons with these labels in turn. A label may be followed by a count or a shortcut. */
async function click(page, ...labels) {
  for (const label of labels)
    await page
      .locator(CONTROLS)
      .filter({ hasText: new RegExp(`^\\s*${label}(?![a-z]{2}| [a-z])`) })
      .first()
      .click();
}
async function fill(page, values) {
  for (const [label, value] of Object.entries(values))
    await page
      .getByLabel(new RegExp('^' + label))
      .and(page.locator('input, textarea'))
      .last()
      .fill(value);
}
const shows = (page, pattern, selector = 'main') =>
  until(`${pattern} on the page`, async () => pattern.test(await text(page, selector)));

/** A journey on a new installation. The development server cannot stand in for one. */
const onNewServer = (name, steps) => ({
  name,
  async run({ browser }) {
    const server = await startBinary();
    try {
      const { page, done } = await watched(browser, server.base);
      await signIn(page, server);
      await steps(page, server);
      await done();
    } finally {
      await server.stop();
    }
  },
});

async function setUp(page, server) {
  await click(page, 'Add data', 'Another host');
  await fill(page, { 'Server URL': 'https://10.0.0.1:2353' });
  await click(page, 'Create a write-only key', 'systemd unit');
  await shows(page, /Write BELFRY_KEY=bf_i_[\w-]{8}[^]*--to https:\/\/10\.0\.0\.1:2353/);

  await click(page, 'Infrastructure', 'Targets', 'Add a target');
  await fill(page, { Targets: new URL(server.base).host, Job: 'node' });
  await click(page, 'Add');
  await shows(page, /node[^]*Last scrape/);

  await click(page, 'Services', 'Uptime', 'New monitor');
  await fill(page, { Name: 'website', URL: server.base + '/docs', Keyword: 'Belfry guide' });
  await click(page, 'Create alarm');
  await shows(page, /\bUp\b/, '.drawer');

  await click(page, 'New monitor', 'Heartbeat');
  await fill(page, { Name: 'backup', Period: '1d', 'Grace period': '1h' });
  await click(page, 'Create alarm');
  await shows(page, /Heartbeat URL/, '.drawer');
  await fetch(/http\S+\/ping\/[\w-]+/.exec(await text(page, '.drawer'))[0] + '/1');
  await shows(page, /\bDown\b/, '.drawer');

  await click(page, 'Alarms', 'Notifications', 'Silences', 'New silence');
  await fill(page, { 'Label 1': 'instance', 'Value 1': 'web-1', Reason: 'new disk' });
  await click(page, 'Create silence');
  await shows(page, /web-1[^]*new disk[^]*Expire/);

  await click(page, 'Settings', 'New user');
  await fill(page, { Name: 'ann', Password: 'replace-this-password' });
  await page.getByLabel('monasca-user').check();
  await click(page, 'Add user');
  await shows(page, /ann\s+default:\s+monasca-user/);
}

async function typeQuery(page, letter, query) {
  const row = page.getByRole('group', { name: 'Query ' + letter, exact: true });
  await row.locator('textarea, .cm-content').first().click();
  await row.locator('.cm-content').focus();
  await page.keyboard.insertText(query);
}

async function buildDashboard(page) {
  await click(page, 'Dashboards', 'New', 'Add panel', 'Time series');
  await typeQuery(page, 'A', 'no_such_metric');
  await click(page, 'Add query');
  await typeQuery(page, 'B', 'vector(1)');
  await page.getByRole('button', { name: 'Remove query A' }).click();
  await page.getByLabel('Legend of query A').fill('one');
  await click(page, 'Done', 'Save');
  await page.locator('dialog[open] input').fill('CPU');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Edit', exact: true }).waitFor();
  await page.locator('.dp .uplot canvas').waitFor();
}

async function investigate(page, server) {
  await promisify(execFile)(process.env.BELFRY, ['demo', '--data', server.data]);
  // The backfill writes the most recent data last.
  const start = Math.floor(Date.now() / 1000) - 120,
    search = `${server.base}/api/search?q={}&limit=1&start=${start}&end=${start + 60}`;
  await until(
    'the backfill',
    async () => (await (await fetch(search)).json()).traces.length,
    BACKFILL_MS,
  );
  await click(page, 'Services');
  await page.locator('.graph .node', { hasText: 'payment' }).click();
  await shows(page, /Inbound calls[^]*POST \/charge/, '.drawer');
  await guidePicture(page, 'services');

  await click(page, 'Traces');
  await page.locator('.tq input').fill('service=demo-checkout error');
  await page.keyboard.press('Enter');
  await page.locator('.tq .chip').nth(1).waitFor();
  await page.reload(); // so that no unfiltered row remains
  await page.locator('.tr-list tbody a').first().click();
  await page.locator('.wrow').first().waitFor();
  await guidePicture(page, 'trace');
}

/** Uses generated data, because a new server has no history and would show the test machine's processes. */
async function home({ browser }) {
  const mock = await startMock();
  try {
    const { page, done } = await watched(browser, mock.base);
    await page.goto(mock.base);
    await shows(page, /FIRING[^]*gateway[^]*timed out[^]*Memory pressure[^]*pid \d/);
    await guidePicture(page, 'home');
    await done();
  } finally {
    await mock.stop();
  }
}

export const journeys = [
  onNewServer('guide: add a host, a target, monitors, a silence and a user', setUp),
  onNewServer('guide: a new panel keeps a query that was typed but not run', buildDashboard),
  onNewServer('guide screenshots: the demo incident', investigate),
  { name: 'guide screenshots: Home', mock: true, run: home },
];
