// Invitations, sessions and the audit log; single sign-on against a real provider.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBinary } from './server.mjs';
import { needsBinary, noSideways, picture, signIn, text, until, watched } from './tools.mjs';

const API = '/api/v1/belfry/';
const PASSWORD = 'a long password';
const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const choose = (page, name) => page.getByRole('radio', { name, exact: true }).click();
const shows = (page, pattern) =>
  until(String(pattern), async () => pattern.test(await text(page, 'body')));
async function fill(page, values) {
  for (const [label, value] of Object.entries(values))
    await page.getByLabel(label, { exact: true }).fill(value);
}

async function withServer(toml, run) {
  const dir = mkdtempSync(join(tmpdir(), 'belfry-team-')),
    file = join(dir, 'belfry.toml');
  writeFileSync(file, `[identity]\npassword_cost_log2 = 4\n${toml}`);
  const server = await startBinary(['--config', file, '--set', 'auth.loopback_reads=false']);
  try {
    await run(server);
  } finally {
    await server.stop();
    rmSync(dir, { recursive: true });
  }
}

async function inviteAnn(server, { admin, ann }, tenant, role) {
  await admin.goto(`${server.base}/settings?tab=members&tenant=${tenant}`);
  await press(admin, 'Invite…');
  await admin.getByRole('dialog').getByRole('combobox').selectOption(role);
  await press(admin, 'Create link');
  const link = await text(admin, '.snippet pre');
  await ann.goto(link);
  await fill(ann.getByRole('dialog'), {
    Username: 'ann',
    Password: PASSWORD,
    'Confirm password': PASSWORD,
  });
  await picture(ann, 'team-invitation');
  await press(ann, 'Join');
  await ann.waitForURL(`**/?tenant=${tenant}`);
  return link;
}

async function manageTeam(browser, server) {
  const first = await watched(browser, server.base, { expect: [/401/] }),
    second = await watched(browser, server.base, { expect: [/40[014]/] });
  const admin = first.page,
    ann = second.page;
  await signIn(admin, server);
  await inviteAnn(server, { admin, ann }, 'shop', 'tenant-admin');
  await shows(ann, /WAL lag/);
  await until('no host panels', async () => !/Top processes/.test(await text(ann, 'main')));
  await picture(ann, 'team-home');
  await ann.goto(await inviteAnn(server, { admin, ann }, 'billing', 'viewer'));
  await shows(ann, /already used/);
  const newAlarm = ann.getByRole('link', { name: 'New alarm' });
  await ann.goto(server.base + '/agents?tenant=billing');
  await shows(ann, /No agents yet/);
  assert.doesNotMatch(await text(ann, 'main'), /Add an agent|Sign in/);
  await ann.goto(server.base + '/alarms?tenant=billing');
  await shows(ann, /No alarms yet/);
  assert.equal(await newAlarm.count(), 0, 'a viewer cannot save an alarm');
  await admin.reload();
  await admin.getByLabel('Role of ann').selectOption('editor');
  await shows(admin, /Role of ann changed/);
  await picture(admin, 'team-members');
  await ann.evaluate(() => dispatchEvent(new Event('focus')));
  await newAlarm.first().waitFor();

  await ann.goto(server.base + '/settings?tab=account');
  await press(ann, 'Change password…');
  assert.equal(await ann.getByRole('radio', { name: 'Members', includeHidden: true }).count(), 0);
  await fill(ann, {
    'Current password': 'wrong',
    'New password': 'another password',
    'Confirm password': 'another password',
  });
  await press(ann, 'Save password');
  await shows(ann, /current password is wrong/);
  await fill(ann, { 'Current password': PASSWORD });
  await press(ann, 'Save password');
  await shows(ann, /Password changed/);
  await picture(ann, 'team-account');

  await ann.getByRole('button', { name: /billing/ }).click();
  await press(ann, 'shop');
  await choose(ann, 'Audit log');
  await shows(ann, /create member ann/);
  assert.doesNotMatch(await text(ann, 'main'), /billing/);

  await choose(admin, 'Audit log');
  await shows(admin, /denied login user ann/);
  await picture(admin, 'team-audit');
  await fill(admin, { 'Search the audit log': 'Member EDITOR' });
  await press(admin, 'Search');
  await until('one entry', async () => (await admin.locator('.audit-row').count()) === 1);
  await shows(admin, /\["viewer"\] → \["editor"\]/);
  await admin.setViewportSize({ width: 390, height: 844 });
  await picture(admin, 'team-audit-narrow');
  await noSideways(admin, 'the audit log');

  await choose(admin, 'Account');
  await admin.getByLabel('All users').check();
  await press(admin, 'End session');
  await shows(ann, /Sign in to Belfry/);
  await first.done();
  await second.done();
}

const oidcSettings = (issuer, client) => `[oidc]
issuer = "${issuer}"
client_id = "${client.id}"
client_secret = "${client.secret}"
name = "Example"
timeout = "1m"
provider_logout = true
roles = [
  {value = "sre", role = "editor"},
  {claim = "email", value = "*@example.org", role = "viewer", tenant = "shop"},
]`;

/** Repeats the flow with the browser's cookies but without rendering; returns the error. */
async function loginError(context, server) {
  await context.clearCookies({ name: 'belfry_login_error' });
  let response = await context.request.get(server.base + API + 'oidc/login');
  // The provider forgets its sessions when it rotates its key.
  if (response.url().includes('/interaction/'))
    response = await context.request.get(response.url() + '?account=u1');
  assert.equal(response.url(), server.base + '/');
  const cookie = (await context.cookies()).find(({ name }) => name === 'belfry_login_error');
  return decodeURIComponent(cookie?.value ?? '');
}

async function rejectsBadTokens(context, server, provider, foreignKey) {
  const now = Math.floor(Date.now() / 1000);
  await context.clearCookies({ domain: '127.0.0.1' });
  for (const [fault, reason] of [
    [{ claims: { exp: now - 120 } }, /has expired/],
    [{ claims: { nbf: now + 3600 } }, /not valid yet/],
    [{ claims: { aud: 'wiki' } }, /another client/],
    [{ claims: { aud: ['belfry', 'wiki'], azp: 'wiki' } }, /another client/],
    [{ claims: { iss: provider.issuer + '/' } }, /another issuer/],
    [{ claims: { nonce: 'old' } }, /another login/],
    [{ claims: { sub: 'u2' } }, /another user/],
    [{ header: { alg: 'none' } }, /not accepted/],
    [{ header: { alg: 'HS256' } }, /not accepted/],
    [{ key: foreignKey }, /none of the provider's keys/],
  ]) {
    provider.fault = fault;
    assert.match(await loginError(context, server), reason);
    assert.equal((await context.request.get(server.base + API + 'dashboards')).status(), 401);
  }
  provider.fault = null;
}

async function signInWithProvider(browser, server, provider, accounts, foreignKey) {
  const { page, context } = await watched(browser, server.base);
  const get = async (path) => (await context.request.get(server.base + API + path)).json();
  await signIn(page, server);
  await context.request.post(server.base + API + 'users', {
    headers: { 'X-Belfry-Csrf': (await get('session')).csrf },
    data: { name: 'ann', password: PASSWORD, project: 'default', role: 'admin' },
  });
  await context.clearCookies();

  provider.rotate(server.base, 'RS256');
  await page.goto(server.base + '/settings?tab=account');
  await press(page, 'Sign in with Example');
  await fill(page, { Account: 'u1' });
  const callback = page.waitForRequest(/oidc\/callback/);
  await press(page, 'Continue');
  await shows(page, /signed in as ann-[0-9a-f]{8}[^]*this browser/); // not the local administrator
  const { user, role, tenants } = await get('session');
  assert.deepEqual([role, tenants], ['editor', ['default', 'shop']]);

  await rejectsBadTokens(context, server, provider, foreignKey);
  await page.goto((await callback).url());
  await shows(page, /started in another browser/);
  for (const alg of ['RS256', 'PS256', 'ES256', 'EdDSA']) {
    provider.rotate(server.base, alg);
    assert.equal(await loginError(context, server), '', alg);
  }

  Object.assign(accounts.u1, { groups: ['sales'], email_verified: false });
  assert.match(await loginError(context, server), /\(not verified\); groups = sales/);
  assert.equal((await get('session')).authenticated, false, 'earlier sessions end');
  Object.assign(accounts.u1, { preferred_username: 'renamed', email_verified: true });
  assert.equal(await loginError(context, server), '');
  const again = await get('session');
  assert.deepEqual([again.user, again.role, again.tenants], [user, 'read', ['shop']]);

  await page.goto(server.base + '/settings');
  await page.getByRole('button', { name: /shop/ }).click();
  await page.getByRole('button', { name: /Sign out/ }).click();
  await press(page, 'Confirm');
  await shows(page, /Sign in to Belfry/);

  provider.hangs = true;
  const stuck = Array.from({ length: 20 }, () =>
    fetch(server.base + API + 'oidc/login?canonical=1', { redirect: 'manual' }),
  );
  await until('logins wait for the provider', () => provider.waiting >= 2);
  const body = JSON.stringify({ user: 'ann', password: PASSWORD });
  assert.equal((await fetch(server.base + API + 'login', { method: 'POST', body })).status, 200);
  provider.stop();
  await Promise.all(stuck);
  await press(page, 'Sign in with Example');
  await shows(page, /identity provider is unreachable/);
  await picture(page, 'team-login');
  await fill(page, { Username: 'ann', Password: PASSWORD });
  await page.keyboard.press('Enter');
  await until('the local administrator', async () => (await get('session')).role === 'admin');

  const { entries } = await get('audit?q=oidc');
  assert.ok(entries.some((entry) => entry.category === 'login' && entry.user === user));
  assert.ok(entries.some((entry) => /another client/.test(entry.detail)));
  const config = await context.request.get(server.base + '/api/v1/status/flags');
  assert.doesNotMatch(
    JSON.stringify(entries) + server.said() + (await config.text()),
    /planted|eyJ/,
  );
  await context.close();
}

async function singleSignOn({ browser }) {
  needsBinary();
  const { CLIENT, newKey, startProvider } = await import('../oidc/provider.mjs');
  const accounts = {
    u1: {
      preferred_username: 'ann',
      groups: ['sre'],
      email: 'Ann@Example.org',
      email_verified: true,
    },
  };
  const provider = await startProvider(accounts);
  await withServer(oidcSettings(provider.issuer, CLIENT), (server) =>
    signInWithProvider(browser, server, provider, accounts, newKey('RS256')),
  ).finally(provider.stop);
}

export const journeys = [
  {
    name: 'team: invitations, roles, password, sessions and the audit log',
    run: ({ browser }) => withServer('', (server) => manageTeam(browser, server)),
  },
  {
    name: 'team: single sign-on with key rotation, bad tokens and an outage',
    run: singleSignOn,
  },
];
