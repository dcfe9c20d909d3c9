// A server with `--auth off`, where PxL and captured data still require a key.
import assert from 'node:assert/strict';
import { startBinary } from './server.mjs';
import { watched } from './tools.mjs';

async function run({ browser }) {
  const server = await startBinary(['--auth', 'off']);
  try {
    const w = await watched(browser, server.base, { expect: [/401/] }),
      p = w.page;
    await p.goto(`${server.base}/live`);
    await p.getByText('PxL and captured data require authentication').first().waitFor();
    assert.equal(await p.getByRole('heading', { name: 'Sign in to Belfry' }).count(), 0);
    await w.done();
  } finally {
    await server.stop();
  }
}

export const journeys = [{ name: 'Auth off: a 401 is shown in place', run }];
