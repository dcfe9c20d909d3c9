import { test } from 'node:test';
import assert from 'node:assert/strict';
import { scanQueue } from '../../src/lib/scan_queue.ts';

const NEVER = new AbortController().signal;
/** Runs after the timer with which the queue admits scans. */
const admitted = (): Promise<void> => new Promise((done) => setTimeout(done));

function setUp() {
  const queued = scanQueue(),
    started: string[] = [],
    finish = new Map<string, (fails?: boolean) => void>(),
    add = (name: string, priority = 0, signal = NEVER): Promise<string> =>
      queued(
        () =>
          new Promise<string>((resolve, reject) => {
            started.push(name);
            finish.set(name, (fails) => (fails ? reject(new Error()) : resolve('done')));
          }),
        priority,
      )(signal).catch((e: Error) => e.name);
  return { started, finish, add };
}

test('scans run one at a time, by priority, and do not overtake earlier ones', async () => {
  const { started, finish, add } = setUp();
  void add('facet');
  const histogram = add('histogram', 1);
  assert.deepEqual(started, []);
  await admitted();
  void add('refresh', 1);
  await admitted();
  assert.deepEqual(started, ['histogram']);
  finish.get('histogram')!(true);
  assert.equal(await histogram, 'Error');
  await admitted();
  assert.deepEqual(started, ['histogram', 'facet']);
});

test('a scan that is aborted while it waits fails at once and never starts', async () => {
  const { started, finish, add } = setUp(),
    stop = new AbortController();
  void add('running');
  const replaced = add('replaced', 0, stop.signal);
  void add('next');
  await admitted();
  stop.abort();
  assert.equal(await replaced, 'AbortError');
  finish.get('running')!();
  await admitted();
  assert.deepEqual(started, ['running', 'next']);
});
