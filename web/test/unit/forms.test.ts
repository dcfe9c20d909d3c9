// What people type into forms for targets; and what the pages say of hosts, disks and methods.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toldOfState } from '../../src/lib/alarm_words.ts';
import { diskLasts } from '../../src/lib/disk_lasts.ts';
import { hostOf, hostRows } from '../../src/lib/hosts.ts';
import { wordsOf } from '../../src/lib/known_metrics.ts';
import { best } from '../../src/lib/rank.ts';
import { isFlag, isNeeded, optionTitle } from '../../src/pages/alarms/method_words.ts';
import { nameFor, readTargets } from '../../src/pages/targets/jobs.ts';

test('targets are addresses or URLs, and one job has one scheme and path', () => {
  const none = { scheme: 'http', path: '/metrics' };
  assert.deepEqual(readTargets('a:1, b:2\na:1', none), {
    targets: ['a:1', 'b:2'],
    scheme: 'http',
    path: '/metrics',
    wrong: '',
  });
  assert.deepEqual(readTargets('https://[fd00::1]/stats', none), {
    targets: ['[fd00::1]:443'],
    scheme: 'https',
    path: '/stats',
    wrong: '',
  });
  assert.match(readTargets('tower', none).wrong, /has no port/);
  assert.match(readTargets('tower:99999', none).wrong, /not a valid address/);
  assert.match(readTargets('http://a:1/x http://b:1/y', none).wrong, /separate job/);
  assert.match(readTargets(' ', none).wrong, /target is required/);
  assert.equal(nameFor('db 1:9187', ['db-1']), 'db-1-2');
});
test('a host is one, with a port or without, and the silent ones come first', () => {
  assert.equal(hostOf('tower-1:9100'), 'tower-1');
  assert.equal(hostOf('[fd00::1]:9100'), '[fd00::1]');
  assert.equal(hostOf('fd00::1'), 'fd00::1');
  const rows = hostRows(
    ['b:1', 'a'],
    new Map([
      ['a', 5],
      ['a:1', 7],
      ['z:1', 3],
      ['b:1', 9],
    ]),
    10,
  );
  assert.deepEqual(
    rows.map((r) => [r.host, r.up, r.lastMs]),
    [
      ['z', false, 3],
      ['a', true, 7],
      ['b', true, 9],
    ],
  );
});
test('a host is not reporting as soon as its built-in alarm can fire', () => {
  const up = (nowMs: number): boolean => hostRows(['a'], new Map([['a', 1000]]), nowMs)[0]!.up;
  assert.deepEqual([up(170_000), up(190_000)], [true, false]);
});
test('how long the disk lasts is not known before the store knows its growth', () => {
  const of = (days: number | null, growth: number | null): string =>
    diskLasts({
      disk: { days_to_full: days },
      stores: [{ id: 'metric', bytes_per_day: growth }],
    }).text;
  assert.equal(of(null, null), 'forecast pending');
  assert.equal(of(null, 0), 'not growing');
  assert.equal(of(1.5, 9), 'full in 1 day');
  assert.equal(of(800, 9), 'full in 2 years');
  assert.equal(of(9000, 9), 'full in 10+ years');
});
test('who was told of an earlier ALARM does not know of this one', () => {
  const sent = (at_ms: number, status = 'sent', method = 'ops') => ({ at_ms, status, method });
  assert.deepEqual(toldOfState([sent(20), sent(10), sent(21, 'silenced')], 15), [sent(20)]);
  assert.deepEqual(toldOfState([sent(10)], 15), []);
  const mail = sent(16, 'sent', 'mail');
  assert.deepEqual(toldOfState([sent(30), sent(20), mail], 15), [sent(30), mail]);
});
test('a search for memory begins with what is left of it', () => {
  const names = [
    'node_memory_Dirty_bytes',
    'node_memory_Slab_bytes',
    'node_memory_Shmem_bytes',
    'node_memory_MemAvailable_bytes',
    'node_memory_MemTotal_bytes',
  ];
  assert.deepEqual(
    best(names, 'memory', (x) => x, 2, wordsOf),
    ['node_memory_MemTotal_bytes', 'node_memory_MemAvailable_bytes'],
  );
  assert.deepEqual(
    best(
      ['Change the theme'],
      'dark',
      (x) => x,
      1,
      () => 'dark light',
    ),
    ['Change the theme'],
  );
});
test('options of methods have words, and those that are true or false a box', () => {
  const o = (name: string, hint = '') => ({ name, hint, secret: false, multiline: false });
  assert.equal(optionTitle(o('content_type')), 'Content type');
  assert.equal(optionTitle(o('some_new_thing')), 'Some new thing');
  assert.ok(isFlag(o('send_resolved')) && isFlag(o('x', 'true or false')) && !isFlag(o('user')));
  assert.ok(isNeeded('SLACK', o('token')) && !isNeeded('SLACK', o('template')));
});
