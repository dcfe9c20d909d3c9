// The status of Kubernetes objects in the cases that the browser test lacks.
import { test } from 'node:test';
import assert from 'node:assert/strict';
import { readCluster, type Sample } from '../../src/lib/kubernetes/cluster.ts';
import type { Field } from '../../src/lib/kubernetes/query.ts';
import type { Status } from '../../src/lib/kubernetes/types.ts';
import type { Labels } from '../../src/lib/series.ts';

const NOW_S = 100_000;
const sample = (field: Field, labels: Labels, value = 1): Sample => ({
    metric: { field, namespace: 'shop', ...labels },
    value: [NOW_S, String(value)],
  }),
  read = (...samples: Sample[]) => readCluster(samples, NOW_S * 1000),
  statuses = (objects: readonly Status[]): string =>
    objects.map((o) => `${o.health} ${o.status}`).join(),
  pod = (name: string, ageS: number): Sample =>
    sample(
      'pod',
      { pod: name, created_by_kind: 'StatefulSet', created_by_name: 'db' },
      NOW_S - ageS,
    ),
  replicas = (desired: number, ready: number): Sample[] => [
    sample('desired', { statefulset: 'db' }, desired),
    sample('ready', { statefulset: 'db' }, ready),
  ];

test('a starting pod fails its workload only when it is overdue', () => {
  const after = (ageS: number) =>
    read(...replicas(1, 0), pod('db-0', ageS), sample('notReady', { pod: 'db-0' }));
  assert.equal(statuses(after(30).workloads), 'pending NotReady');
  assert.equal(statuses(after(3600).workloads), 'alarm NotReady');
});

test('a workload without pods is healthy only if it is scaled to zero', () => {
  assert.equal(statuses(read(...replicas(0, 0)).workloads), 'ok Scaled to zero');
  assert.equal(statuses(read(...replicas(2, 0)).workloads), 'alarm Unavailable');
});

test('evicted and terminating pods do not fail their workload', () => {
  const { pods, workloads } = read(
    ...replicas(1, 1),
    ...['a', 'b', 'c'].map((name) => pod(name, 3600)),
    sample('deletion', { pod: 'b' }, NOW_S + 30),
    sample('phase', { pod: 'c', phase: 'Failed' }),
    sample('podReason', { pod: 'c', reason: 'Evicted' }),
  );
  assert.equal(statuses(pods), 'alarm Evicted,pending Terminating,ok Running');
  assert.equal(statuses(workloads), 'ok Ready');
});

test('a failing init container is the reason that the others wait', () => {
  const { pods } = read(
    pod('a', 60),
    sample('waiting', { pod: 'a', container: 'app', reason: 'PodInitializing' }),
    sample('waiting', { pod: 'a', container: 'migrate', init: 'true', reason: 'CrashLoopBackOff' }),
  );
  assert.equal(pods[0]!.reason, 'Init container migrate is in a crash loop.');
});

test('a CronJob has the result of its last finished Job', () => {
  const job = (job_name: string, createdS: number, result: Field): Sample[] => [
    sample('job', { job_name }, createdS),
    sample('jobOwner', { job_name, owner_kind: 'CronJob', owner_name: 'report' }),
    sample(result, { job_name }),
  ];
  const failedAt = (createdS: number) =>
    read(...job('a', createdS, 'jobFailed'), ...job('b', 20, 'jobComplete'));
  assert.equal(statuses(failedAt(10).workloads), 'ok Scheduled');
  assert.equal(statuses(failedAt(30).workloads), 'alarm Failed');
});

test('unknown state is not healthy', () => {
  const { nodes, warnings } = read(
    sample('node', { node: 'a' }),
    sample('unavailable', { resource: 'pods' }, 0),
  );
  assert.equal(statuses(nodes), 'alarm NotReady');
  assert.match(warnings.join(), /cannot read pods/);
});
