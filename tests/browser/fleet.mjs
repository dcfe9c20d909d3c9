// Agents, uptime monitors and schedules. The real server gets a real agent, without capture. Monitors and
// destinations point at a loopback server of the test.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startMock } from '../../web/dev/mock.mjs';
import { QUIET, startBinary } from './server.mjs';
import { noSideways, path, picture, signIn, text, unspoken, until, watched } from './tools.mjs';

const HOSTILE = '<img src=x> "a\\b"',
  // The page reloads the history every 15 seconds, and the alarm is evaluated as often.
  HISTORY_WAIT_MS = 90_000,
  RESULTS = '[aria-label="Result history"]',
  REJECTED = [/status of 400/];
const EXPORT_SCRIPT = `import px
df = px.GetAgentStatus()
df = df.agg(agents=('asid', px.count))
df.time_ = px.plugin.end_time
px.export(df, px.otel.Data(resource={'service.name': 'fleet'}, data=[px.otel.metric.Gauge(name='agents', value=df.agents)]))`;

const button = (scope, name) => scope.getByRole('button', { name, exact: true });
const link = (scope, name) => scope.getByRole('link', { name, exact: true });
const dialog = (page) => page.locator('dialog[open]');
const drawer = (page) => page.locator('.drawer');
const rows = (page, list) => page.locator(`section[aria-label="${list}"] tbody tr`);
const shows = (page, selector, pattern, ms) =>
  until(
    `${pattern} in ${selector}`,
    async () => {
      assert.match(await text(page, selector), pattern);
      return true;
    },
    ms,
  );

async function signedIn(browser, server, options) {
  const w = await watched(browser, server.base, options);
  await signIn(w.page, server);
  return w;
}

async function replaceScript(page, script) {
  await page.locator('.px-code .cm-content').click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText(script);
}

/** Responds with `status` and records the requests. */
async function startTarget() {
  const target = { status: 200, requests: [] },
    server = createServer((request, response) => {
      target.requests.push({ url: request.url, headers: request.headers });
      request.resume().on('end', () => response.writeHead(target.status).end());
    });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  target.url = `http://127.0.0.1:${server.address().port}`;
  target.stop = () => {
    server.close();
    server.closeAllConnections();
  };
  return target;
}

/** Runs the command that the page shows, with a free port and without the host's logs. */
export function startAgent(command, name) {
  const [assignment, , ...args] = command.replace('127.0.0.1:2353', '127.0.0.1:0').split(' '),
    cwd = mkdtempSync(join(tmpdir(), 'belfry-agent-')),
    child = spawn(
      process.env.BELFRY.replace(/^(?!\/)/, process.cwd() + '/'),
      [...args, '--set', `agent.hostname=${name}`, '--set', `host.instance=${name}`],
      {
        cwd,
        stdio: 'ignore',
        env: {
          BELFRY_KEY: assignment.split('=')[1],
          ...QUIET,
        },
      },
    ),
    ended = once(child, 'exit');
  return async () => {
    child.kill('SIGKILL');
    await ended;
    rmSync(cwd, { recursive: true, force: true });
  };
}

/** A server of its own, so that its agents and alarms do not affect other tests. `defer` registers a cleanup. */
const onServer = (name, run) => ({
  name,
  run: async ({ browser }) => {
    const server = await startBinary(['--set', 'fleet.silent_after=6s']),
      target = await startTarget(),
      cleanups = [server.stop, target.stop];
    try {
      const w = await signedIn(browser, server, { expect: REJECTED });
      cleanups.push(() => w.context.close());
      await run(w.page, { base: server.base, target, defer: (fn) => cleanups.push(fn) });
      await w.done();
    } finally {
      for (const cleanup of cleanups.reverse()) await cleanup();
    }
  },
});
const onMock = (name, options, run) => ({
  name,
  mock: true,
  run: async ({ browser }) => {
    const mock = await startMock(options);
    try {
      await run(mock, browser);
    } finally {
      await mock.stop();
    }
  },
});

async function installAgent(page, base) {
  const urls = [];
  page.on('request', (r) => urls.push(r.url()));
  await page.goto(base + '/add?tab=agent');
  await shows(page, '.light', /Waiting for the first agent/);
  await page.getByLabel('Site').fill('two words');
  await shows(page, '.way [role=alert]', /site may contain/);
  await button(page, 'Create a write-only key').click();
  await shows(page, '.way', /The key is filled in/);
  await page.getByLabel('Site').fill('lab');
  await page.getByLabel('Run uptime monitors').check();
  await page.getByLabel('StatsD').check();
  await shows(page, '.install pre', /--ports statsd /);
  await page.getByLabel('StatsD').uncheck();
  await shows(page, '.install pre', /--ports none /);
  await page.getByRole('radio', { name: 'Kubernetes manifest' }).click();
  await shows(page, '.install pre', /key: "bf_i_\w[^]*DaemonSet[^]*"--site","lab","--monitors"/);
  await page.getByRole('radio', { name: 'systemd unit' }).click();
  await shows(page, '.install pre', /BELFRY_KEY=bf_i_\w[^]*ExecStart=.* --monitors/);
  await page.getByRole('radio', { name: 'Command' }).click();
  await shows(page, '.install pre', /^BELFRY_KEY=bf_i_\w\S+ belfry agent .*--site lab --monitors$/);
  assert.ok(!urls.some((url) => url.includes('bf_i_')), 'the key is in no URL');
  return text(page, '.install pre');
}

async function monitorFromAgent(page, base, target) {
  await page.goto(base + '/uptime?t=now-15m..now');
  await button(page, 'New monitor').click();
  await page.getByLabel('URL').fill('not a URL');
  await page.getByLabel('Name').fill(HOSTILE);
  await page.getByRole('textbox', { name: 'Interval' }).fill('1s');
  await page.getByLabel('edge-1').check();
  await button(page, 'Create alarm').click();
  await shows(page, 'main [role=alert]', /must be a URL/);
  await page
    .locator('main')
    .getByLabel('URL')
    .fill(target.url + '/health');
  await button(page, 'Create alarm').click();
  await shows(page, '.drawer .results', /server[^]*\bUp\b[^]*edge-1[^]*\bUp\b/);
  await shows(page, '.drawer', /Availability\s+100/, HISTORY_WAIT_MS);
  await until('the response times', () => drawer(page).locator('canvas').count(), HISTORY_WAIT_MS);
  assert.equal(await text(page, '.drawer h2'), HOSTILE);
  target.status = 503;
  await shows(page, '.drawer', /Down[^]*Locations[^]*503/);
  await until('the outage', () => page.locator('.registry .strip .alarm').count(), HISTORY_WAIT_MS);
  await picture(page, 'uptime-real');
  await link(page, 'Uptime monitor is down').click();
  await shows(page, '.alist', /Uptime monitor is down/, HISTORY_WAIT_MS);
}

const VIEWS = [
  ['agents', '/agents', '.registry'],
  ['agent', '/agents?sel=00000000-0000-0000-0000-000000000002', '.results'],
  ['add-agent', '/add?tab=agent', '.install'],
  ['uptime', '/uptime', '.registry .strip'],
  ['monitor', '/uptime?sel=m0', '.drawer canvas'],
  ['heartbeat', '/uptime?sel=m3', '.drawer .snippet'],
  ['schedules', '/schedules', '[aria-label=Destinations] .registry'],
  ['schedule', '/schedules?sel=s1', '.results'],
  ['schedule-form', '/schedules/s1', '.cm-content'],
];

export const journeys = [
  onServer(
    'Fleet: the generated command registers an agent, which runs a monitor and is then retired',
    async (page, { base, target, defer }) => {
      const stopAgent = startAgent(await installAgent(page, base), 'edge-1');
      defer(stopAgent);
      await link(page, 'edge-1').click();
      await shows(page, '.drawer', /Healthy[^]*Site\s+lab[^]*Uptime monitors\s+Enabled/);
      assert.ok(await button(page, 'Retire').isDisabled());
      await monitorFromAgent(page, base, target);

      await page.goto(base + '/hosts');
      await shows(page, '.hosts-t', /edge-1/);
      await stopAgent();
      await link(page, 'Agents').click();
      await page.getByRole('heading', { name: 'Agents', level: 1 }).waitFor();
      await link(page, 'edge-1').click();
      await shows(page, '.drawer', /Silent/);
      assert.match(await link(page, 'Open host').getAttribute('href'), /^\/hosts\/edge-1/);
      await button(page, 'Retire').click();
      await button(page, 'Retire agent').click();
      await shows(page, 'main', /No agents yet/);
    },
  ),
  onServer(
    'Fleet: a heartbeat monitor is pinged, edited, paused and deleted',
    async (page, { base }) => {
      await page.goto(base + '/uptime');
      await button(page, 'New monitor').click();
      await page.getByRole('radio', { name: 'Heartbeat' }).click();
      await page.getByLabel('Name').fill('backup');
      await button(page, 'Create alarm').click();
      await shows(page, '.drawer', /waiting for the first ping[^]*0 3 \* \* \* .*curl/);
      const url = await text(page, '.drawer pre');
      assert.equal((await fetch(url + '/0')).status, 200);
      await shows(page, '.drawer .st', /Up/);

      await button(page, 'Edit').click();
      await page.keyboard.press('Escape');
      await button(page, 'Edit').click();
      await dialog(page).getByLabel('Period', { exact: true }).fill('5m');
      await button(page, 'Save').click();
      await shows(page, '.drawer', /\*\/5 \* \* \* \*/);
      assert.equal(await text(page, '.drawer pre'), url);
      await button(page, 'Pause').click();
      await shows(page, '.drawer .st', /Paused/);
      await button(page, 'Resume').click();
      await shows(page, '.drawer .st', /Up/);
      await button(page, 'Delete').click();
      await button(page, 'Delete monitor').click();
      await shows(page, 'main', /No uptime monitors yet/);
    },
  ),
  onServer(
    'Fleet: a monitor sends secrets that survive an edit, and lists its failures after recovery',
    async (page, { base, target }) => {
      target.status = 404;
      await page.goto(base + '/uptime?t=now-15m..now');
      await button(page, 'New monitor').click();
      await page.getByLabel('URL').fill(target.url);
      await page.getByRole('textbox', { name: 'Interval' }).fill('1s');
      await page.getByLabel('Retries').fill('100');
      await page.locator('main').locator('summary').click();
      await page.getByLabel('Accepted statuses').fill('2xx, 401');
      await page.getByRole('radio', { name: 'Basic' }).click();
      await page.getByLabel('Username').fill('ann');
      await page.getByLabel('Password').fill('s3cret');
      await button(page, 'Add header').click();
      await page.getByLabel('Header 1 name').fill('X-Token');
      await page.getByLabel('Header 1 value').fill('t0ken');
      await button(page, 'Create alarm').click();
      await shows(
        page,
        RESULTS,
        /Failed\s+HTTP status 404, expected 200-299 or 401/,
        HISTORY_WAIT_MS,
      );

      await button(page, 'Edit').click();
      assert.equal(await dialog(page).getByLabel('Password').inputValue(), '');
      await dialog(page).getByLabel('Accepted statuses').fill('404');
      await picture(page, 'uptime-options');
      await button(page, 'Save').click();
      await shows(page, RESULTS, /OK/, HISTORY_WAIT_MS);
      const { headers } = target.requests.at(-1);
      assert.deepEqual(
        [headers.authorization, headers['x-token']],
        [`Basic ${btoa('ann:s3cret')}`, 't0ken'],
      );
      assert.doesNotMatch(await page.content(), /s3cret|t0ken/);
      // The retries kept the monitor from going down, but its failures count.
      await shows(page, '.drawer', /Availability\s+[1-9]\d?\.\d\d/, HISTORY_WAIT_MS);
      await page.getByRole('radio', { name: 'Failures' }).click();
      await shows(page, RESULTS, /^(?![^]*OK)[^]*status 404/);
      await picture(page, 'uptime-results');
      await link(page, 'Open in Logs').click();
      await until('the Logs page', async () => !(await page.locator(RESULTS).count()));
      await shows(page, 'main', /HTTP status 404/);
    },
  ),
  onServer('Fleet: a monitor follows a cron schedule in a time zone', async (page, { base }) => {
    await page.goto(base + '/uptime');
    await button(page, 'New monitor').click();
    await page.getByRole('radio', { name: 'Heartbeat' }).click();
    await page.getByLabel('Name').fill('report');
    await page.getByRole('radio', { name: 'Cron schedule' }).click();
    await page.getByLabel('Cron expression').fill('30 25 * * mon-fri');
    await page.getByLabel('Time zone').fill('Europe/Berlin');
    await button(page, 'Create alarm').click();
    await shows(page, 'main [role=alert]', /hour must be from 0 to 23/);
    await picture(page, 'uptime-cron');
    await page.getByLabel('Cron expression').fill('30 2 * * mon-fri');
    await button(page, 'Create alarm').click();
    await shows(page, '.drawer', /Europe\/Berlin[^]*Expected run[^]*30 2 \* \* mon-fri \/path/);
    await fetch((await text(page, '.drawer pre')) + '/3');
    await shows(page, RESULTS, /exit status 3/, HISTORY_WAIT_MS);
  }),
  onServer(
    'Fleet: a schedule reports a compile error and exports to a destination with a secret header',
    async (page, { base, target }) => {
      await page.goto(base + '/live');
      await link(page, 'Schedules').click();
      await button(page, 'Add destination').click();
      await dialog(page).getByLabel('Name').fill('vendor');
      await dialog(page).getByLabel('Base URL').fill(target.url);
      await button(page, 'Add header').click();
      await page.getByLabel('Header 1 name').fill('X-Token');
      await page.getByLabel('Header 1 value').fill('s3cret');
      await button(page, 'Save').click();
      // Saving again keeps the secret, and another URL needs it again.
      await button(page, 'Edit vendor').click();
      await dialog(page)
        .getByLabel('Base URL')
        .fill(target.url + '/other');
      assert.equal(await page.getByLabel('Header 1 value').inputValue(), '');
      assert.ok(await button(page, 'Save').isDisabled());
      await dialog(page).getByLabel('Base URL').fill(target.url);
      await button(page, 'Save').click();

      await link(page, 'New schedule').click();
      await page.getByLabel('Preset').selectOption({ index: 1 });
      await replaceScript(page, "import px\n\npx.display(px.DataFrame('nothing'))");
      await button(page, 'Create').click();
      await shows(page, 'form [role=alert]', /Line 3, column \d+: .*nothing/);
      await until('the mark in the editor', () => page.locator('.cm-lintRange-error').count());
      await replaceScript(page, EXPORT_SCRIPT);
      await page.getByRole('textbox', { name: 'Interval' }).fill('1s');
      await page.getByLabel('Delay').fill('');
      await page.getByRole('combobox', { name: /^Destination/ }).selectOption('vendor');
      await button(page, 'Create').click();
      await shows(page, '.drawer .results', /OK\s+1 exported/);
      assert.equal(target.requests[0].headers['x-token'], 's3cret');
      assert.ok(!(await page.content()).includes('s3cret'));
      target.status = 503;
      await shows(page, '.drawer', /Retrying[^]*Lag[^]*503/);

      await button(drawer(page), 'Pause').click();
      await shows(page, '.drawer .st', /Paused/);
      await link(page, 'Edit').click();
      await page.getByLabel('Name').fill('renamed');
      await button(page, 'Save').click();
      await shows(page, '.drawer', /renamed\s+Paused/);
      await button(drawer(page), 'Delete').click();
      await button(page, 'Delete schedule').click();
      await shows(page, 'main', /No schedules yet/);
      await button(page, 'Delete vendor').click();
      await button(page, 'Delete destination').click();
      await shows(page, 'main', /Without a destination/);
    },
  ),
  onServer('Fleet: a Live script is scheduled with its arguments', async (page, { base }) => {
    await page.goto(base + '/live/service?arg.service=cart');
    const entities = page.waitForResponse((r) => r.request().postData()?.includes("'namespaces'"));
    await page.locator('.px-args input').first().focus();
    assert.equal((await entities).status(), 200, 'the script that lists entities compiles');
    await link(page, 'Schedule this script').click();
    await shows(page, '.schedule-form', /exports nothing and raises no alarm/);
    await page.getByRole('textbox', { name: 'Interval' }).fill('1s');
    await page.getByLabel('Delay').fill('');
    await button(page, 'Create').click();
    await shows(page, '.drawer .results', /OK|Incomplete/);
    await drawer(page).locator('summary').click();
    await shows(page, '.drawer pre', /start_time=px\.plugin\.start_time, .*service='cart'/);
  }),

  onMock('Fleet: every view in both themes and on a phone', {}, async (mock, browser) => {
    const looks = { dark: {}, light: { light: true }, 390: { narrow: true } };
    for (const [look, options] of Object.entries(looks)) {
      const { page, done } = await signedIn(browser, mock, options);
      const check = async (name) => {
        assert.deepEqual(await unspoken(page), [], `${name} for a screen reader`);
        await noSideways(page, name);
        await picture(page, `fleet-${name}-${look}`);
      };
      for (const [name, address, selector] of VIEWS) {
        await page.goto(mock.base + address);
        await page.locator(selector).first().waitFor();
        await check(name);
      }
      await page.goto(mock.base + '/uptime');
      await button(page, 'New monitor').click();
      await page.getByLabel('edge-2').waitFor();
      await check('monitor-form');
      await done();
    }
  }),
  onMock('Fleet: text from agents and users is inert', { hostile: true }, async (mock, browser) => {
    for (const narrow of [false, true]) {
      const { page, done } = await signedIn(browser, mock, { narrow });
      for (const [name, address, selector] of VIEWS) {
        await page.goto(mock.base + address);
        await page.locator(selector).first().waitFor();
        assert.equal(await page.locator('main :is(img, script, [href^=javascript])').count(), 0);
        const shown = await text(page, 'main');
        assert.ok(!shown.includes('\u202e') && !shown.includes('\0'), name);
        await noSideways(page, name);
      }
      await done();
    }
  }),
  onMock(
    'Fleet: 1,000 agents, and a result that some are missing from',
    { full: true },
    async (mock, browser) => {
      const { page, done } = await signedIn(browser, mock);
      await page.goto(mock.base + '/agents');
      await shows(page, '.head', /1.?000 agents, 1 silent, 1 failing, 1 outdated/);
      assert.equal(await rows(page, 'Agents').count(), 200);
      assert.match(await rows(page, 'Agents').first().innerText(), /edge-5\s+Silent/);
      await page.getByRole('radio', { name: 'Needs attention' }).click();
      await until('three agents', async () => (await rows(page, 'Agents').count()) === 3);
      await page.getByRole('radio', { name: 'All' }).click();
      await button(page, /^Show all/).click();
      await until('all agents', async () => (await rows(page, 'Agents').count()) === 1000);
      await page.getByLabel('Name, site').fill('edge-997');
      await link(page, 'edge-997').click();
      await shows(page, '.drawer', /10\.0\.3\.228/);
      await page.keyboard.press('Escape');
      await until('the drawer closes', () => !path(page).includes('sel='));

      await page.goto(mock.base + '/uptime');
      await button(page, 'New monitor').click();
      await page.getByLabel('Find a location').fill('edge-997');
      await page.getByLabel('edge-997').check();
      await link(page, 'Cancel').click();
      await button(page, 'Leave').click();
      await shows(page, 'main', /Anomaly monitors/);

      await page.goto(mock.base + '/live/service');
      await shows(page, '.px-partial', /Incomplete result: missing rows from edge-5/);
      await page.locator('.px-args input').first().focus();
      await until('a service of an agent', () => page.locator('option[value=edge-cache]').count());
      await picture(page, 'fleet-incomplete');
      await button(page, 'Details').click();
      await shows(page, 'dialog', /edge-5: its rows are missing/);
      await button(page, 'Close').click();
      const latency = page.locator('section[aria-label="Latency"]');
      await latency.hover();
      await button(latency, 'Add to dashboard').click();
      await link(page, 'New dashboard').click();
      await shows(page, '.board .px-partial', /missing rows from edge-5/);
      await picture(page, 'fleet-incomplete-panel');
      await done();
    },
  ),
];
