// Resources that a file owns.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startBinary } from './server.mjs';
import { picture, signIn, until, watched } from './tools.mjs';

const FILE = `- {kind: uptime_monitor, name: backup, type: heartbeat}
- {kind: silence, name: window, matchers: [{name: a, value: b}], ends_ms: 2999-01-01T00:00:00Z, comment: Planned}
- {kind: loki_rules, name: shop, text: 'groups: [{name: g, rules: [{alert: A, expr: vector(0) > 1}]}]'}
- {kind: dashboard, name: shop, dashboard: {format: 1, title: Shop, panels: []}}`;

async function ownedResources(browser, server) {
  const file = join(server.data, 'shop.yaml');
  writeFileSync(file, FILE);
  execFileSync(process.env.BELFRY, ['apply', file, '--data', server.data]);
  const { page, done } = await watched(browser, server.base),
    click = (name) => page.getByRole('button', { name, exact: true }).click(),
    owner = page.locator('.file-owner');
  const copies = async (pattern) => {
    await click('Copy as YAML');
    await until(`${pattern} is copied`, async () =>
      pattern.test(await page.evaluate(() => navigator.clipboard.readText())),
    );
  };
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await signIn(page, server);

  await page.goto(server.base + '/dash/shop');
  assert.equal(await owner.innerText(), 'Managed by shop.yaml');
  await click('More dashboard actions');
  await picture(page, 'resources-dashboard');
  await copies(/^kind: dashboard\nname: shop\n/);

  for (const [path, kind] of [
    ['/alarms/notifications?tab=silences', 'silence'],
    ['/rules', 'loki_rules'],
  ]) {
    await page.goto(server.base + path);
    await owner.waitFor();
    await picture(page, `resources-${kind}`);
    await copies(new RegExp(`^kind: ${kind}`));
  }

  await page.goto(server.base + '/uptime');
  await page.getByRole('link', { name: 'backup', exact: true }).click();
  await click('Pause');
  await until('the edit is marked', async () => /edited by/.test(await owner.innerText()));
  await picture(page, 'resources-monitor');
  await copies(/enabled: false\n[\s\S]*token: .\*\*\*/);
  await click('Release');
  await owner.waitFor({ state: 'detached' });
  await done();
}

export const journeys = [
  {
    name: 'Resources: pages name the owning file, copy YAML and release ownership',
    run: async ({ browser }) => {
      const server = await startBinary();
      try {
        await ownedResources(browser, server);
      } finally {
        await server.stop();
      }
    },
  },
];
