// The Live page. The real server runs without capture; the development server supplies captured traffic.
import assert from 'node:assert/strict';
import { startMock } from '../../web/dev/mock.mjs';
import {
  needsBinary,
  noSideways,
  path,
  picture,
  signIn,
  text,
  unspoken,
  until,
  watched,
} from './tools.mjs';

const HOSTILE = '<img src=x onerror=alert(1)>';
const SPANS_SCRIPT = `import px
df = px.DataFrame('spans', start_time='-5m')
df = df[df.service == 'live-journey']
px.display(df[['name', 'latency']], 'operations')`;

async function signedIn(browser, server, options) {
  const w = await watched(browser, server.base, options);
  await signIn(w.page, server);
  return w;
}
const shows = (page, selector, pattern) =>
  until(`${pattern} in ${selector}`, async () => pattern.test(await text(page, selector)));
const widget = (name) => `section[aria-label="${name}"]`;
const button = (page, name) => page.getByRole('button', { name, exact: true });

async function replaceScript(page, script) {
  await page.locator('.px-code:not([hidden]) .cm-content').click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText(script);
}

async function sendSpan(base) {
  const span = {
      traceId: 'e'.repeat(32),
      spanId: 'f'.repeat(16),
      name: HOSTILE,
      startTimeUnixNano: `${Date.now() - 5000}000000`,
    },
    resource = { attributes: [{ key: 'service.name', value: { stringValue: 'live-journey' } }] };
  span.endTimeUnixNano = String(BigInt(span.startTimeUnixNano) + 250_000_000n);
  const response = await fetch(base + '/v1/traces', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ resourceSpans: [{ resource, scopeSpans: [{ spans: [span] }] }] }),
  });
  assert.equal(response.status, 200);
}

const onServer = (name, run) => ({
  name,
  run: ({ browser, server }) => {
    needsBinary();
    return run(browser, server);
  },
});
const onMock = (name, options, run) => ({
  name,
  mock: true,
  run: async ({ browser }) => {
    const mock = await startMock(options);
    try {
      const w = await signedIn(browser, mock);
      await run(w.page, mock.base);
      await w.done();
    } finally {
      await mock.stop();
    }
  },
});

export const journeys = [
  onServer(
    'Live: requires a login, explains that capture is off, and runs a library script',
    async (browser, server) => {
      const anonymous = await watched(browser, server.base);
      await anonymous.page.goto(server.base + '/live');
      await shows(anonymous.page, 'main', /Sign in to run PxL scripts/);
      await anonymous.done();

      const { page, done } = await signedIn(browser, server);
      await page.goto(server.base + '/live');
      await shows(page, '.px-notice', /Capture is off[\s\S]*--capture/);
      await shows(page, widget('Recent HTTP requests'), /No data in this time range/);
      await picture(page, 'live-off-dark');

      await button(page, 'script overview').click();
      await page.getByLabel('Find a script').fill('schemas');
      await shows(page, '.pop-list', /^schemas/);
      await page.keyboard.press('Enter');
      await shows(page, widget('Tables'), /amqp_events/);
      await page.locator('.px-args input').fill('dns');
      await page.keyboard.press('Enter');
      await shows(page, widget('Tables'), /\b1 row\b/);
      assert.equal(path(page), '/live/schemas?arg.table=dns');
      assert.deepEqual(await unspoken(page), []);
      await done();
    },
  ),

  onServer(
    'Live: a script is edited, saved, shown on a dashboard and deleted',
    async (browser, server) => {
      await sendSpan(server.base);
      const { page, done } = await signedIn(browser, server, { expect: [/400|409/] });
      await page.goto(server.base + '/live/new?edit=1&refresh=1s');
      await replaceScript(
        page,
        "import px\ndf = px.DataFrame('spans')\ndf = df[df.nope == 1]\npx.display(df)",
      );
      await page.keyboard.press('Control+Enter');
      await shows(page, '.px-editor .stale-note', /Line 3, column \d+: .*nope/);
      await until('the mark', () => page.locator('.cm-lintRange-error').count());
      await page.keyboard.type('\ndf.parent_sp');
      await shows(page, '.cm-tooltip-autocomplete', /parent_span_id/);
      await picture(page, 'live-editor-dark');
      await page.keyboard.press('Escape');

      await replaceScript(page, SPANS_SCRIPT);
      await page.keyboard.press('Control+Enter');
      await shows(page, widget('operations'), /<img src=x.*\s+250\sms/);
      await page.reload();
      await shows(page, widget('operations'), /250\sms/);

      await button(page, 'Save').click();
      await page.getByLabel('Name').fill('team/operations');
      await page.keyboard.press('Enter');
      await until('its URL', () => path(page) === '/live/team%2Foperations?edit=1');
      await page.locator(widget('operations')).hover();
      await button(page, 'Add to dashboard').click();
      await page.getByRole('link', { name: 'New dashboard' }).click();
      await shows(page, '.board', /250\sms/);
      await picture(page, 'live-panel-dark');
      await button(page, 'Done').click();
      await button(page, 'Save').click();
      await page.getByRole('textbox', { name: 'Dashboard name' }).fill('Operations');
      await page.keyboard.press('Enter');
      await until('the saved dashboard', () => !path(page).startsWith('/dash/new'));

      await page.goto(server.base + '/live/team%2Foperations?edit=1');
      await replaceScript(page, `${SPANS_SCRIPT} # mine`);
      const { csrf } = await (
          await page.request.get(server.base + '/api/v1/belfry/session')
        ).json(),
        theirs = await page.request.put(server.base + '/api/v1/pxl/script?name=team/operations', {
          headers: { 'X-Belfry-Csrf': csrf },
          data: { script: `${SPANS_SCRIPT} # theirs` },
        });
      assert.equal(theirs.status(), 200);
      await button(page, 'Apply').click();
      await until('the edit is in the URL', () => page.url().includes('mine'));
      await page.reload();
      await button(page, 'Save').click();
      await page.getByRole('dialog').getByRole('button', { name: 'Save', exact: true }).click();
      await page.getByText('has changed since you loaded it').waitFor();
      await picture(page, 'live-conflict-dark');
      await button(page, 'Cancel').click();
      await button(page, 'Delete script').click();
      await button(page, 'Delete').click();
      await until('the overview', () => path(page) === '/live');
      await done();
    },
  ),

  onMock(
    'Live: widgets, row details, links and incomplete results',
    { full: true },
    async (page, base) => {
      await page.goto(base + '/live');
      await shows(page, widget('Recent HTTP requests'), /Truncated to 500 rows/);
      await shows(page, '.px-summary', /Data since .*1,200 events dropped/);
      await button(page, '1 probe inactive').click();
      await shows(page, '.pop', /tls: uprobes require/);
      await button(page, '1 probe inactive').click();
      assert.equal(await page.locator('.px-grid canvas').count(), 4);
      assert.match(
        await page.getByRole('link', { name: 'pprof' }).getAttribute('href'),
        /profile\?start=20\S+Z&end=20\S+Z$/,
      );

      const requests = page.locator(widget('Recent HTTP requests'));
      assert.ok((await requests.locator('tbody tr').count()) < 40, 'rows are virtual');
      await requests.getByRole('cell', { name: 'POST' }).first().click();
      await shows(page, '.drawer', /Traceparent[\s\S]*"total":1250/);
      assert.match(
        await page.locator('.drawer a.ctl').getAttribute('href'),
        /^\/traces\/(ab){16}\?sel=(cd){8}$/,
      );
      assert.deepEqual(await unspoken(page), []);
      await picture(page, 'live-details-dark');
      await page.keyboard.press('Escape');

      await requests.getByRole('link', { name: 'system/cart' }).first().click();
      await shows(page, widget('Status codes'), /200[\s\S]*503/);
      assert.equal(path(page), '/live/service?arg.service=system/cart');
      assert.match(
        await page.getByRole('link', { name: 'pprof' }).getAttribute('href'),
        /&exact_service=system%2Fcart$/,
      );
      await page.goto(base + '/live/slow_requests');
      await until('the histogram', () => page.locator('.px-histogram i').count());
      await page.goto(base + '/live/service_map');
      await until('the graph', async () => (await page.locator('.graph .node').count()) === 4);
    },
  ),

  onMock('Live: a server that stops responding is reported', {}, async (page, base) => {
    await page.goto(base + '/live');
    await page.locator('.px-summary').waitFor();
    await page.route('**/belfry/frame', () => {});
    await shows(page, '.stale-note', /not responding/);
    await shows(page, '.foot', /Not connected/);
  }),

  onMock('Live: captured text is inert', { hostile: true }, async (page, base) => {
    for (const script of ['service_map', 'services', 'overview']) {
      await page.goto(`${base}/live/${script}`);
      await shows(page, '.px-grid', /<img src=x/);
      await page.locator('.px-actions button').first().click();
      await shows(page, '.drawer', /Row details/);
      assert.equal(
        await page.locator('main :is(script, style, iframe, img, [onerror])').count(),
        0,
      );
      await noSideways(page, script);
    }
  }),

  onMock('Live: a link does not run a script that exports data', {}, async (page, base) => {
    let runs = 0;
    page.on('request', (r) => {
      if (r.method() === 'POST' && r.url().endsWith('/pxl')) runs++;
    });
    await page.goto(
      `${base}/live/new?refresh=1s&script=${encodeURIComponent('px.export(df, data)')}`,
    );
    await shows(page, 'main', /does not run automatically/);
    assert.equal(runs, 0);
    await button(page, 'Run').click();
    await shows(page, widget('output'), /500 rows/);
    await page.waitForTimeout(1500);
    assert.equal(runs, 1, 'a refresh does not repeat it');
  }),
];
