// Submits every form with its defaults to the real server, and checks the effect. Only required fields are typed into.
// `watched` fails a test if the server rejects any request. The last test fails if a form in web/src is not listed here.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { onNewServer, press } from './alarm_forms.mjs';
import { sendExceptions } from './calls.mjs';
import { startAgent } from './fleet.mjs';
import { QUIET, startBinary } from './server.mjs';
import { journeys as storage } from './storage.mjs';
import { picture, signIn, text, until, watched } from './tools.mjs';

const SOURCES = fileURLToPath(new URL('../../web/src', import.meta.url));
const E2E = fileURLToPath(new URL('../e2e', import.meta.url));
const PASSWORD = 'correct horse battery';
const SCRIPT = "import px\npx.display(px.DataFrame('logs', start_time=px.plugin.start_time))";

const dialog = (p) => p.locator('dialog[open]');
const click = (p, name) => p.getByRole('button', { name }).first().click();
const shows = (p, pattern, selector = 'main') =>
  until(`${pattern} in ${selector}`, async () => pattern.test(await text(p, selector)));

/** Types into the empty fields whose labels begin with the keys of `required`, and presses `verb`. */
async function submit(form, verb, required = {}) {
  for (const [label, value] of Object.entries(required)) {
    const field = form
      .getByLabel(new RegExp('^' + label))
      .and(form.locator(':is(input, textarea):visible'));
    assert.equal(await field.inputValue(), '', `${label} has no default`);
    await field.fill(value);
  }
  await press(form, verb);
}
/** A dialog closes when the server has accepted it. */
async function confirm(p, verb, required) {
  await submit(dialog(p).locator('form'), verb, required);
  await dialog(p).waitFor({ state: 'detached' });
}

/** A list of the API. */
function collection(call, path, member) {
  const read = async () => (await call('GET', path))[member],
    named = async (name) => (await read()).find((x) => (x.name ?? x.title) === name),
    settings = ({ status, updated_ms, version, revision, ...rest }) => rest;
  return {
    read,
    has: (name) => until(`${name} in ${path}`, () => named(name)),
    lacks: (name) => until(`no ${name} in ${path}`, async () => !(await named(name))),
    /** Saving a form as it opened must change nothing. */
    async keeps(name, save) {
      const before = await named(name);
      await save();
      assert.deepEqual(settings(await named(name)), settings(before));
    },
  };
}

async function alarms(p, base, call) {
  const definitions = collection(call, 'alarm-definitions', 'definitions'),
    name = 'Error rate of any service';
  await p.goto(`${base}/alarms/new`);
  await press(p, 'Create alarm');
  const { id } = await definitions.has(name);
  await p.waitForURL(/\/alarms\?/);
  await definitions.keeps(name, async () => {
    await p.goto(`${base}/alarms/definitions/${id}`);
    await submit(p, 'Save');
    await p.locator('.defs').waitFor();
  });
  await press(p, `Delete ${name}`);
  await confirm(p, 'Delete definition');
  await definitions.lacks(name);

  await call('POST', '/api/v2/alerts', [{ labels: { alertname: 'Stuck' } }]);
  const list = collection(call, 'alarms', 'alarms');
  await p.goto(`${base}/alarms/${(await list.has('Stuck')).id}`);
  await click(p, /^Acknowledge/);
  await confirm(p, 'Acknowledge', { Reason: 'on it' });
  assert.equal((await list.has('Stuck')).acknowledged.reason, 'on it');
  await press(p, 'Mute…');
  await confirm(p, 'Mute', { Reason: 'maintenance' });
  assert.ok((await list.has('Stuck')).muted_until_ms > Date.now());
  await press(p, 'More alarm actions');
  await press(p, 'Delete…');
  await confirm(p, 'Delete alarm');
  await list.lacks('Stuck');
}

async function anomalyMonitors(p, base, call) {
  const monitors = collection(call, 'anomaly-monitors', 'monitors');
  await p.goto(`${base}/metrics?q=vector(1)`);
  await press(p, 'Alert when unusual');
  await confirm(p, 'Create alarm');
  const [fromChart] = await monitors.read();
  assert.equal(fromChart.query, 'vector(1)');
  await monitors.keeps(fromChart.name, async () => {
    await p.goto(`${base}/alarms/definitions/${fromChart.id}`);
    await submit(p, 'Save');
    await p.waitForURL(/tab=anomalies/);
  });
  await press(p, 'New monitor');
  await dialog(p).locator('.ed-stack textarea').fill('vector(2)');
  await confirm(p, 'Create monitor', { Name: 'orders' });
  assert.equal((await monitors.has('orders')).query, 'vector(2)');
  await press(p, 'Delete orders');
  await confirm(p, 'Delete monitor');
  await monitors.lacks('orders');
}

async function notifications(p, base, call) {
  const receivers = collection(call, 'notification-methods', 'methods');
  await p.goto(`${base}/alarms/notifications`);
  await click(p, 'New receiver');
  await submit(p.locator('main form'), 'Save', { Name: 'ops', Address: `${base}/hook` });
  await receivers.has('ops');
  await receivers.keeps('ops', async () => {
    await press(p, 'Edit ops');
    await submit(p.locator('main form'), 'Save');
    await p.locator('main form').waitFor({ state: 'detached' });
  });
  await press(p, 'Delete ops');
  await confirm(p, 'Delete receiver');
  await receivers.lacks('ops');

  await p.goto(`${base}/alarms/notifications?tab=silences`);
  await click(p, 'New silence');
  await submit(p.locator('main form'), 'Create silence', {
    'Label 1': 'instance',
    'Value 1': 'web-1',
    Reason: 'new disk',
  });
  await shows(p, /web-1[^]*new disk[^]*Expire/);
  assert.equal((await call('GET', 'silences')).silences[0].status, 'active');
}

async function uptimeAndSlos(p, base, call) {
  const monitors = collection(call, 'monitors', 'monitors'),
    slos = collection(call, 'slos', 'slos');
  await p.goto(`${base}/uptime`);
  await click(p, 'New monitor');
  await submit(p.locator('main'), 'Create alarm', { URL: `${base}/-/ready` });
  await shows(p, /\bUp\b/, '.drawer');
  const [{ name }] = await monitors.read();
  await monitors.keeps(name, async () => {
    await press(p.locator('.drawer'), 'Edit');
    await confirm(p, 'Save');
  });

  await press(p, 'New SLO');
  await confirm(p, 'Create');
  const [slo] = await slos.read();
  await press(p, `Edit ${slo.name}`);
  await confirm(p, 'Save');
  assert.equal((await slos.has(slo.name)).objective, slo.objective);
  await press(p, `Delete ${slo.name}`);
  await confirm(p, 'Delete SLO');
  await slos.lacks(slo.name);

  await press(p.locator('.drawer'), 'Delete');
  await confirm(p, 'Delete monitor');
  await monitors.lacks(name);
}

async function scripts(p, base, call) {
  const saved = collection(call, '/api/v1/pxl/scripts', 'scripts'),
    schedules = collection(call, '/api/v1/pxl/schedules', 'schedules'),
    destinations = collection(call, '/api/v1/pxl/destinations', 'destinations');
  await p.goto(`${base}/live/schemas`);
  await click(p, /^Edit/);
  await press(p, 'Save a copy');
  await confirm(p, 'Save');
  await saved.has('my_schemas');
  await press(p, 'Delete script');
  await confirm(p, 'Delete');
  await saved.lacks('my_schemas');

  await p.goto(`${base}/schedules/new`);
  await p.locator('.px-code .cm-content').fill(SCRIPT);
  await submit(p.locator('main form'), 'Create', { Name: 'lines' });
  const { id } = await schedules.has('lines');
  await p.waitForURL(/sel=/);
  await schedules.keeps('lines', async () => {
    await p.goto(`${base}/schedules/${id}`);
    await submit(p.locator('main form'), 'Save');
    await p.waitForURL(/sel=/);
  });
  await press(p.locator('.drawer'), 'Delete');
  await confirm(p, 'Delete schedule');
  await schedules.lacks('lines');

  await press(p, 'Add destination');
  await confirm(p, 'Save', { Name: 'copy', 'Base URL': base });
  await destinations.keeps('copy', async () => {
    await press(p, 'Edit copy');
    await confirm(p, 'Save');
  });
  await press(p, 'Delete copy');
  await confirm(p, 'Delete destination');
  await destinations.lacks('copy');
}

async function dataSources(p, base, call) {
  const jobs = collection(call, 'scrape-jobs', 'jobs'),
    agents = collection(call, 'agents', 'agents');
  await p.goto(`${base}/targets`);
  await click(p, 'Add a target');
  await submit(p.locator('main form'), 'Add', { Targets: new URL(base).host });
  const { name } = await until('the job', async () => (await jobs.read())[0]);
  await jobs.keeps(name, async () => {
    await press(p, `Edit ${name}`);
    await submit(p.locator('main form'), 'Save');
    await p.locator('main form').waitFor({ state: 'detached' });
  });
  await press(p, `Remove ${name}`);
  await confirm(p, 'Remove job');
  await jobs.lacks(name);

  await p.goto(`${base}/add?tab=agent`);
  await press(p, 'Create a write-only key');
  await shows(p, /^BELFRY_KEY=bf_i_\w/, '.install pre');
  const stop = startAgent(await text(p, '.install pre'), 'edge-1'),
    agent = await agents.has('edge-1').finally(stop);
  await p.goto(`${base}/agents?refresh=1s&sel=${agent.id}`);
  await press(p, 'Retire'); // enabled once the agent is silent
  await confirm(p, 'Retire agent');
  await agents.lacks('edge-1');

  await call('POST', 'queue/topics/tills/records', [{ value: 'a' }]);
  await call('POST', 'queue/groups/billing/positions', {
    positions: [{ topic: 'tills', offset: 1 }],
  });
  await p.goto(`${base}/queue/tills`);
  await press(p, 'Reset offsets');
  await confirm(p, 'Reset');
  const group = await collection(call, 'queue/groups', 'groups').has('billing');
  assert.equal(group.positions[0].offset, 0);
}

async function queries(p, base, call) {
  await sendExceptions(base);
  await call('POST', '/loki/api/v1/push', {
    streams: [
      { stream: { app: 'cart' }, values: [[`${Date.now() - 5000}000000`, 'cart is full']] },
    ],
  });
  await p.goto(`${base}/logs`);
  await submit(p, 'Search');
  await shows(p, /cart is full/);
  await p.getByRole('radio', { name: 'LogQL' }).click();
  await submit(p, 'Run');
  await shows(p, /cart is full/);
  await press(p, 'Views');
  await submit(p.locator('.name-form'), 'Save', { 'View name': 'everything' });
  await p.locator('.name-form').waitFor({ state: 'detached' });
  await p.reload();
  await press(p, 'Views');
  await shows(p, /Shared\s+everything/i, '.pop-list');

  await p.goto(`${base}/traces`);
  await p.getByRole('radio', { name: 'TraceQL' }).click();
  await submit(p, 'Run');
  await shows(p, /till-of-journey/, '.tr-list');

  const timePicker = p.locator('[aria-haspopup=dialog][title*=" to "]');
  await p.goto(`${base}/metrics?q=vector(1)`);
  await press(p, 'Save');
  await submit(p.locator('.name-form'), 'Save', { 'Name of the saved query': 'the constant' });
  await timePicker.click();
  await submit(p, 'Apply');
  await p.waitForURL(/[?&]t=\d/);
  await timePicker.click();
  await p.getByLabel('Time range expression').fill('3h');
  await p.keyboard.press('Enter');
  await p.waitForURL(/[?&]t=now-3h/);
  await p.goto(`${base}/search`);
  await shows(p, /the constant/);

  await p.goto(`${base}/errors?refresh=1s`);
  await press(p, 'TypeError');
  await press(p.locator('.error-body'), 'Delete');
  await confirm(p, 'Delete group');
  assert.deepEqual((await call('GET', 'errors')).groups, []);

  await p.goto(`${base}/dash`);
  await p
    .locator('main :is(a, button)', { hasText: /^\s*New\b/ })
    .first()
    .click();
  await click(p, /^Save/);
  await confirm(p, 'Save', { 'Dashboard name': 'Checkout' });
  await collection(call, 'dashboards', 'dashboards').has('Checkout');
}

async function accounts(p, base, call, server) {
  const users = collection(call, 'users', 'users'),
    members = collection(call, 'members', 'members'),
    user = async () => (await (await p.request.get(`${base}/api/v1/belfry/session`)).json()).user,
    // An open page would go on polling, and log the rejections.
    dropSession = async () => {
      await p.goto('about:blank');
      await p.context().clearCookies();
    },
    openLogin = async () => {
      await dropSession();
      await p.goto(`${base}/settings`);
      await click(p.locator('main'), /^Sign in/);
    };
  await p.goto(`${base}/settings`);
  await submit(p.locator('.key-form'), 'Create key', { 'Key name': 'edge-3' });
  await collection(call, 'keys', 'keys').has('edge-3');

  await press(p, 'New user');
  await dialog(p).getByLabel('viewer').check();
  await confirm(p, 'Add user', { Name: 'bob', Password: PASSWORD });
  await users.keeps('bob', async () => {
    await press(p, 'Edit…');
    await confirm(p, 'Save');
  });
  await p.goto(`${base}/settings?tab=members`);
  await members.has('bob');
  await press(p, 'Remove…');
  await confirm(p, 'Remove member');
  await members.lacks('bob');
  await press(p, 'Invite…');
  await confirm(p, 'Create link');
  const invitation = await text(p, '.snippet pre');

  await p.goto(`${base}/settings?tab=audit`);
  await submit(p.locator('main form'), 'Search');
  await shows(p, /create user bob/);

  await dropSession();
  await p.goto(invitation);
  await confirm(p, 'Join', { Username: 'ann', Password: PASSWORD, 'Confirm password': PASSWORD });
  assert.equal(await user(), 'ann');
  await p.goto(`${base}/settings?tab=account`);
  await press(p, 'Change password…');
  await confirm(p, 'Save password', {
    'Current password': PASSWORD,
    'New password': PASSWORD + '2',
    'Confirm password': PASSWORD + '2',
  });
  await openLogin();
  await submit(dialog(p), 'Sign in', { Username: 'ann', Password: PASSWORD + '2' });
  await until('the session of ann', async () => (await user()) === 'ann');

  await openLogin();
  await submit(dialog(p), 'Use link', { 'Login link': server.link() });
  await p.getByRole('row', { name: /^ann/ }).getByRole('button', { name: 'Remove…' }).click();
  await confirm(p, 'Remove user');
  await users.lacks('ann');
}

/** Starts a node beside those of three_nodes.py. Returns a function that stops it. */
function joinNode(dir, seedPort) {
  const freePort = ['-Bc', 'import ports; print(ports.free_port(), end="")'],
    child = spawn(
      process.env.BELFRY_PROGRAM ?? process.env.BELFRY,
      [
        'serve',
        `--data=${dir}/4`,
        `--listen=127.0.0.1:${execFileSync('python3', freePort, { cwd: E2E })}`,
        `--cluster-secret-file=${dir}/secret`,
        `--join=127.0.0.1:${seedPort}`,
      ],
      { stdio: 'ignore', env: QUIET },
    ),
    exited = once(child, 'exit');
  return () => {
    child.kill('SIGKILL');
    return exited;
  };
}

async function cluster({ browser }) {
  const server = await startBinary([], join(E2E, 'three_nodes.py'));
  let stopFourth;
  try {
    // Requests go to the first node, and not through the proxy, which knows three nodes only.
    const [port] = JSON.parse(readFileSync(join(server.data, 'other-nodes/ports.json'))),
      base = `http://127.0.0.1:${port}`,
      { page: p, done } = await watched(browser, base),
      read = async () => (await p.request.get(`${base}/api/v1/belfry/nodes`)).json(),
      row = (node) => p.locator('.nodes-t tr', { hasText: node.address });
    await signIn(p, { login: base + new URL(server.login).hash });
    const [, second, third] = (await read()).nodes;
    await p.goto(`${base}/nodes`);
    await click(row(second), /^Make leader/);
    await confirm(p, 'Make leader');
    await until('the new leader', async () => (await read()).leader === second.node);
    assert.ok(
      await row(third)
        .getByRole('button', { name: /^Remove/ })
        .isDisabled(),
      'two voters are too few',
    );
    await picture(p, 'nodes-real');

    stopFourth = joinNode(join(server.data, 'other-nodes'), port);
    const fourth = await until('a fourth node', async () =>
      (await read()).nodes.find((n) => n.role === 'learner' && n.node > third.node),
    );
    await click(row(fourth), /^Remove/);
    await confirm(p, 'Remove node');
    await until('three nodes', async () => (await read()).nodes.length === 3);
    await done();
  } finally {
    await stopFourth?.();
    await server.stop();
  }
}

/** Each test, and how many forms of which files it submits. */
const TESTS = [
  [
    onNewServer('Form defaults: alarms', alarms),
    {
      'pages/alarms/editor.tsx': 1,
      'pages/alarms/definitions.tsx': 1,
      'pages/alarms/dialogs.tsx': 2,
      'pages/alarms/detail.tsx': 1,
    },
  ],
  [
    onNewServer('Form defaults: anomaly monitors', anomalyMonitors),
    { 'pages/alarms/anomaly_dialog.tsx': 1, 'pages/alarms/monitors.tsx': 2 },
  ],
  [
    onNewServer('Form defaults: receivers and silences', notifications),
    {
      'pages/alarms/method_form.tsx': 1,
      'pages/alarms/methods.tsx': 1,
      'pages/alarms/silences.tsx': 1,
    },
  ],
  [
    onNewServer('Form defaults: uptime monitors and SLOs', uptimeAndSlos),
    {
      'pages/uptime/form.tsx': 1,
      'pages/uptime/details.tsx': 1,
      'parts/slo_form.tsx': 1,
      'parts/slos.tsx': 1,
    },
  ],
  [
    onNewServer('Form defaults: scripts, schedules and destinations', scripts),
    {
      'pages/live/editor.tsx': 2,
      'pages/schedules/form.tsx': 1,
      'pages/schedules/details.tsx': 1,
      'pages/schedules/destinations.tsx': 2,
    },
  ],
  [
    onNewServer(
      'Form defaults: scrape jobs, agents and consumer groups',
      dataSources,
      [],
      ['--set', 'fleet.silent_after=6s'],
    ),
    {
      'pages/targets/job_form.tsx': 1,
      'pages/targets/targets.tsx': 1,
      'pages/agents/agents.tsx': 1,
      'pages/queue/reset.tsx': 1,
    },
  ],
  [
    onNewServer('Form defaults: queries, time ranges, errors and dashboards', queries),
    {
      'pages/logs/query_bar.tsx': 1,
      'pages/logs/views.tsx': 1,
      'pages/traces/query_bar.tsx': 1,
      'pages/metrics/query_box.tsx': 1,
      'shell/time_picker.tsx': 2,
      'parts/errors.tsx': 1,
      'pages/dash/one.tsx': 1,
    },
  ],
  [
    onNewServer('Form defaults: keys, users, invitations and sign-in', accounts),
    {
      'pages/settings/keys_panel.tsx': 1,
      'pages/settings/users_panel.tsx': 2,
      'pages/settings/members_panel.tsx': 2,
      'pages/settings/audit_panel.tsx': 1,
      'pages/settings/account_panel.tsx': 1,
      'shell/invitation.tsx': 1,
      'shell/login.tsx': 2,
    },
  ],
  [{ name: 'Form defaults: cluster nodes', run: cluster }, { 'pages/nodes/nodes.tsx': 1 }],
  [storage[0], { 'pages/settings/storage_panel.tsx': 2 }],
];

/** A form is a <form> or an <Ask>, or else the <FormFields> of a page with its own submit button. */
function formsInSources() {
  const counts = {};
  for (const file of readdirSync(SOURCES, { recursive: true })) {
    if (!file.endsWith('.tsx') || file === 'parts/ask.tsx') continue;
    const source = readFileSync(join(SOURCES, file), 'utf8').replace(/^\s*(\/\/|\/?\*).*/gm, ''),
      forms = source.match(/<(form|Ask)\b/g) ?? source.match(/<FormFields\b/g);
    if (forms) counts[file] = forms.length;
  }
  return counts;
}

export const journeys = [
  ...TESTS.map(([test]) => test),
  {
    name: 'Form defaults: every form in web/src has a test',
    run: () => assert.deepEqual(Object.assign({}, ...TESTS.map(([, n]) => n)), formsInSources()),
  },
];
