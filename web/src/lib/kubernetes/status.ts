// Derives the status of a Kubernetes object, and the reason for it. Pure.
import { plural } from '../units.ts';
import type { Container, NodeFacts, PodFacts, Status, WorkloadFacts } from './types.ts';

/** Starting and terminating count as failures after this long, as in kube-prometheus' KubePodNotReady. */
const TRANSITION_MS_MAX = 15 * 60_000,
  STARTING = ['ContainerCreating', 'PodInitializing'],
  WAITING = new Map([
    ['CrashLoopBackOff', 'is in a crash loop'],
    ['ImagePullBackOff', 'cannot pull its image'],
    ['ErrImagePull', 'cannot pull its image'],
    ['InvalidImageName', 'has an invalid image name'],
    ['CreateContainerConfigError', 'has an invalid configuration, such as a missing Secret'],
  ]),
  NODE_PROBLEMS = ['MemoryPressure', 'DiskPressure', 'PIDPressure', 'NetworkUnavailable'];

const withHealth =
    (health: Status['health']) =>
    (status: string, reason = ''): Status => ({ health, status, reason: reason.trim() }),
  failing = withHealth('alarm'),
  pending = withHealth('pending'),
  healthy = withHealth('ok');

export const isFinished = (pod: PodFacts): boolean =>
  pod.phase === 'Succeeded' || pod.phase === 'Failed';

/** "OOMKilled, exit code 137" */
export const lastTermination = ({ last: { reason, exitCode } }: Container): string =>
  [reason, exitCode !== undefined && `exit code ${exitCode}`].filter(Boolean).join(', ');

export function containerStatus(c: Container): Status {
  const subject = `${c.init ? 'Init container' : 'Container'} ${c.name}`,
    last = lastTermination(c) && `Last termination: ${lastTermination(c)}.`;
  if (c.waiting)
    return STARTING.includes(c.waiting)
      ? pending(c.waiting)
      : failing(
          c.waiting,
          `${subject} ${WAITING.get(c.waiting) ?? 'cannot start'}. ${last || (c.message ?? '')}`,
        );
  if (c.terminated === 'Completed') return healthy('Completed');
  if (c.terminated) return failing(c.terminated, `${subject} terminated: ${c.terminated}.`);
  return c.ready
    ? healthy('Running', last)
    : pending('NotReady', `${subject} is not ready. ${last}`);
}

export function podStatus(pod: PodFacts, atMs: number): Status {
  const containers = pod.containers.map(containerStatus),
    failed = containers.find((c) => c.health === 'alarm'),
    overdue = (sinceMs: number): boolean => sinceMs > 0 && atMs - sinceMs > TRANSITION_MS_MAX;
  if (pod.deletionMs)
    return overdue(pod.deletionMs)
      ? failing('Terminating', 'The grace period has expired. Check its node and finalizers.')
      : pending('Terminating');
  if (pod.phase === 'Succeeded') return healthy('Completed');
  if (pod.phase === 'Failed' || pod.phase === 'Unknown')
    return pod.phaseReason ? failing(pod.phaseReason) : (failed ?? failing(pod.phase));
  if (pod.unschedulable)
    return failing('Unschedulable', pod.message ?? 'No node meets the pod’s requirements.');
  if (failed) return failed;
  if (pod.ready) return healthy('Running', containers.find((c) => c.reason)?.reason);
  const { status, reason } =
    containers.find((c) => c.health === 'pending') ??
    pending(pod.phase === 'Running' ? 'NotReady' : pod.phase);
  return (overdue(pod.createdMs) ? failing : pending)(status, reason);
}

export function workloadStatus(w: WorkloadFacts): Status {
  // An evicted pod remains after it has been replaced.
  const active = w.pods.filter((p) => !isFinished(p) && !p.deletionMs),
    failed = active.find((p) => p.health === 'alarm');
  if (w.stuck)
    return failing(
      'Rollout stuck',
      `The rollout exceeded its progress deadline. ${failed?.reason ?? w.message ?? ''}`,
    );
  if (failed) return failing(failed.status, failed.reason);
  if (w.message) return failing('ReplicaFailure', w.message);
  if (w.replicas) {
    const { desired, ready, updated = desired } = w.replicas,
      share = (count: number): string => `${count} of ${plural(desired, 'replica')}`;
    if (!desired) return healthy('Scaled to zero');
    if (!ready && !active.length) return failing('Unavailable', 'No pods are running.');
    if (updated < desired) return pending('Updating', `${share(updated)} up to date.`);
    return ready < desired ? pending('NotReady', `${share(ready)} ready.`) : healthy('Ready');
  }
  if (w.suspended) return healthy('Suspended');
  const last = w.jobs.find((job) => job.result);
  if (last?.result === 'Failed')
    return failing('Failed', `Job ${last.name} failed${last.reason ? `: ${last.reason}` : ''}.`);
  if (active.length) return active.every((p) => p.ready) ? healthy('Running') : pending('NotReady');
  if (w.kind === 'CronJob') return healthy('Scheduled');
  return last ? healthy('Complete') : pending('No active pods');
}

export function nodeStatus({ conditions, cordoned, message }: NodeFacts): Status {
  const ready = conditions.get('Ready'),
    problems = NODE_PROBLEMS.filter((type) => conditions.get(type) === 'true'),
    reported = problems.length ? `The node reports ${problems.join(', ')}.` : '';
  if (ready === 'false')
    return failing('NotReady', `The kubelet is not ready. ${message ?? reported}`);
  if (ready !== 'true') return failing('NotReady', 'The kubelet is not reporting its status.');
  if (problems[0]) return failing(problems[0], reported);
  return cordoned ? pending('Cordoned', 'Scheduling is disabled.') : healthy('Ready');
}
