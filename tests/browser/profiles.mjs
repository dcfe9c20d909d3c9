// CPU profiles of real programs. The server captures only a network namespace that the test creates.
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { QUIET } from './server.mjs';
import {
  needsBinary,
  noSideways,
  picture,
  signIn,
  Skipped,
  text,
  until,
  watched,
} from './tools.mjs';

const ROW_PX = 22;
const shop = (step) => `
def work(n):
    for i in range(n): pass
def ${step}(): work(300000)
def render(): work(100000)
def handle_order():
    ${step}()
    render()
while True: handle_order()
`;
// Runs in the namespace, and forwards a Unix socket to the server.
const BRIDGE = `
const net = require('net'), [path, port] = process.argv.slice(1);
net.createServer((outer) => {
  const inner = net.connect(port, '127.0.0.1');
  outer.on('error', () => inner.destroy()).pipe(inner).on('error', () => outer.destroy()).pipe(outer);
}).listen(path, () => console.log('listening'));`;

/** Calls `use` with a capturing server, and a function that starts a program in its scope. */
async function withCapture(use) {
  needsBinary();
  if (spawnSync('unshare', ['-n', 'true']).status !== 0) throw new Skipped('no network namespace');
  const binary = resolve(process.env.BELFRY),
    dir = mkdtempSync(join(tmpdir(), 'belfry-profiles-')),
    [socket, data] = [join(dir, 'bridge'), join(dir, 'data')],
    children = [],
    start = (program, args, env) => {
      const child = spawn(program, args, {
        cwd: dir,
        env: { ...process.env, ...env },
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      children.unshift({ child, exited: once(child, 'exit') });
      return child;
    },
    proxy = createServer((outer) => {
      const inner = connect(socket);
      outer
        .on('error', () => inner.destroy())
        .pipe(inner)
        .on('error', () => outer.destroy())
        .pipe(outer);
    });
  try {
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const { port } = proxy.address(),
      base = `http://127.0.0.1:${port}`,
      bridge = start('unshare', [
        '-n',
        'sh',
        '-c',
        'ip link set lo up && exec "$@"',
        'sh',
        process.execPath,
        '-e',
        BRIDGE,
        socket,
        port,
      ]),
      run = (words, env) => start('nsenter', ['-t', bridge.pid, '-n', ...words], env),
      settings = ['scope=netns', 'profile_hz=199', 'stats_interval=200ms'].flatMap((s) => [
        '--set',
        `capture.${s}`,
      ]);
    await Promise.race([once(bridge.stdout, 'data'), children[0].exited]);
    assert.equal(bridge.exitCode, null, 'the bridge runs');
    run(
      [binary, 'serve', '--data', data, '--listen', `127.0.0.1:${port}`, '--capture', ...settings],
      QUIET,
    );
    await until('the server is ready', async () => (await fetch(`${base}/-/ready`)).ok, 60_000);
    const link = () =>
      /\S+#t=\S+/.exec(
        execFileSync('nsenter', ['-t', bridge.pid, '-n', binary, 'open', '--data', data], {
          encoding: 'utf8',
        }),
      )[0];
    await use({ base, link, dir, run });
  } finally {
    for (const { child, exited } of children) {
      child.kill('SIGKILL');
      await exited;
    }
    proxy.close();
    rmSync(dir, { recursive: true, force: true });
  }
}

/** The tooltips along a row of the flame graph. */
async function tooltips(page, depth) {
  const box = await page.locator('.flame canvas').boundingBox(),
    found = new Set();
  for (let x = 0.05; x < 1; x += 0.1) {
    await page.mouse.move(box.x + x * box.width, box.y + (depth + 0.5) * ROW_PX);
    for (const tip of await page.locator('.flame .tip').allInnerTexts())
      found.add(tip.replace(/\s+/g, ' '));
  }
  return [...found].join('\n');
}

async function compareProfiles(browser, server) {
  const { page, done } = await watched(browser, server.base),
    api = async (path, body) =>
      page.evaluate(
        async ([url, json]) =>
          (
            await fetch(
              url,
              json && {
                method: 'POST',
                headers: { 'Content-Type': 'application/json' },
                body: json,
              },
            )
          ).json(),
        [path, body && JSON.stringify(body)],
      );
  await signIn(page, server);
  const profiler = await until('the profiler', async () =>
    (await api('/api/v1/capture/status')).probes.find((p) => p.name === 'profiler'),
  );
  if (/CAP_|not permitted|seccomp|BTF/.test(profiler.reason) && !profiler.active)
    throw new Skipped(profiler.reason);
  const profile = async (words, service, frame, version = '1') => {
    const child = server.run(words, {
      OTEL_SERVICE_NAME: service,
      OTEL_RESOURCE_ATTRIBUTES: `service.version=${version}`,
    });
    await until(`samples of ${frame}`, async () => {
      const { tables } = await api('/api/v1/pxl', { name: 'perf_flamegraph', args: { service } });
      return (
        tables[0].rows.reduce((sum, [, stack, n]) => sum + (stack.includes(frame) ? n : 0), 0) >=
        100
      );
    });
    child.kill('SIGKILL');
  };
  for (const [version, step] of [
    ['1.4.2', 'read_cache'],
    ['1.5.0', 'parse_prices'],
  ]) {
    mkdirSync(join(server.dir, version));
    writeFileSync(join(server.dir, version, 'shop.py'), shop(step));
    await profile(['python3', `${version}/shop.py`], 'shop', step, version);
  }
  await profile(
    [process.execPath, '-e', 'for (let x = 0; ; ) x = (x * 31 + 1) | 0'],
    'cart',
    'missing frames',
  );

  await page.goto(`${server.base}/live/perf_flamegraph?arg.service=cart`);
  assert.match(
    await text(page, '[aria-label="Missing frames"]'),
    /cart: Frames are missing in .* of samples: start Node.js with --perf-basic-prof/,
  );
  await picture(page, 'profile-missing-frames');

  await page.goto(`${server.base}/live/perf_flamegraph?arg.service=shop`);
  await page.getByRole('link', { name: 'Compare time ranges or versions' }).click();
  await page.getByText('The baseline has no samples').waitFor();
  for (const [name, value] of [
    ['version', '1.5.0'],
    ['baseline_version', '1.4.2'],
  ]) {
    await page.getByLabel(name, { exact: true }).fill(value);
    await page.keyboard.press('Enter');
  }
  await page.getByText('Larger share than in the baseline').waitFor();
  await until('both functions', async () => {
    const tips = await tooltips(page, 4); // below all, the service, the module and handle_order
    assert.match(tips, /parse_prices \(shop.py\) .*baseline .*\(0 samples\), \+\d\d\.\d pp/);
    assert.match(tips, /read_cache \(shop.py\) .*\(0 samples\), baseline .*, −\d\d\.\d pp/);
    return true;
  });
  await picture(page, 'profile-comparison');
  await page.setViewportSize({ width: 390, height: 844 });
  await until('the narrow layout', () => noSideways(page, 'the comparison').then(() => true));
  await done();
}

export const journeys = [
  {
    name: 'profiles: a flame graph names a missing flag, and compares two versions',
    run: ({ browser }) => withCapture((server) => compareProfiles(browser, server)),
  },
];
