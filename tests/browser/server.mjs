// Where the journeys go: a server named by BASE_URL and LOGIN_URL, a binary named by BELFRY, or the development server.
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startMock } from '../../web/dev/mock.mjs';
import { needsBinary } from './tools.mjs';

// No process of a test may find this machine's D-Bus, container sockets, sensors or disks.
process.env.BELFRY_NO_HOST_DETECTION = '1';
// Journeys check their results through the API, without a key.
process.env.BELFRY_AUTH__LOOPBACK_READS = 'true';

const START_MS = Number(process.env.BELFRY_START_S ?? 60) * 1000;
/** Opens no well-known HTTP ports, and reads none of the host's logs. */
export const QUIET = {
  BELFRY_SERVER__DEFAULT_ALIASES: '',
  BELFRY_FILES__PATHS: '',
  BELFRY_JOURNALD__COMMAND: '',
};

/** {base, login, link, stop, real}: `login` is a link that works once; `link()` gives another. */
export async function startServer() {
  if (process.env.BASE_URL)
    return {
      base: process.env.BASE_URL.replace(/\/$/, ''),
      login: process.env.LOGIN_URL ?? process.env.BASE_URL,
      stop: async () => {},
      real: true,
    };
  if (!process.env.BELFRY) return { ...(await startMock()), real: false };
  return startBinary();
}

/** A server on an empty directory. The test is skipped without a binary. */
export async function startBinary(args = [], program = process.env.BELFRY) {
  needsBinary();
  const dir = mkdtempSync(join(tmpdir(), 'belfry-journeys-'));
  const child = spawn(
    program,
    [
      'serve',
      '--data',
      dir,
      '--listen',
      '127.0.0.1:0',
      ...(process.env.BELFRY_ARGS ?? '').split(' ').filter(Boolean),
      ...args,
    ],
    {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        BELFRY_PROGRAM: process.env.BELFRY, // for three_nodes.py
        ...QUIET,
        ...process.env,
      },
    },
  );
  let said = '';
  const address = await new Promise((done, fail) => {
    const late = setTimeout(
      () => fail(new Error(`no address within ${START_MS} ms; it said:\n${said}`)),
      START_MS,
    );
    const hear = (d) => {
      said += d;
      const m = /^ {2}open (https?:\/\/\S+)\s/m.exec(said);
      if (m) {
        clearTimeout(late);
        done(m[1]);
      }
    };
    child.stdout.on('data', hear);
    child.stderr.on('data', hear);
    child.on('exit', (code) => {
      clearTimeout(late);
      fail(new Error(`the server ended with ${code}; it said:\n${said}`));
    });
  });
  // The address can be printed before the server is ready.
  for (const deadline = Date.now() + START_MS; Date.now() < deadline;) {
    const ready = await fetch(new URL('/-/ready', address)).catch(() => null);
    if (ready?.status !== 503) break;
    await new Promise((done) => setTimeout(done, 20));
  }
  const stop = () =>
    new Promise((done) => {
      child.removeAllListeners('exit');
      child.once('exit', () => {
        rmSync(dir, { recursive: true, force: true });
        done();
      });
      child.kill('SIGTERM');
      setTimeout(() => child.kill('SIGKILL'), 10_000).unref();
    });
  const link = () =>
    execFileSync(program, ['open', '--data', dir], { encoding: 'utf8' })
      .trim()
      .split(/\s+/)
      .find((w) => w.includes('#t=')) ?? address; // with `--auth off`
  return {
    base: new URL(address).origin,
    data: dir,
    login: link(),
    link,
    stop,
    real: true,
    said: () => said,
  };
}
