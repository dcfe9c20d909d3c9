// Builds nodes, workloads and pods from the result of `stateQuery`. Pure.
import { parseValue, type Labels } from '../series.ts';
import type { Field } from './query.ts';
import { nodeStatus, podStatus, workloadStatus } from './status.ts';
import type {
  Cluster,
  Container,
  Job,
  Node,
  NodeFacts,
  Owner,
  Pod,
  PodFacts,
  Quantities,
  Status,
  Workload,
  WorkloadFacts,
} from './types.ts';

export interface Sample {
  metric: Labels;
  value: [number, string];
}
export type Listed = Status & { name: string; namespace?: string };

/** By the label that has the name. */
const KINDS = Object.entries({
    deployment: 'Deployment',
    statefulset: 'StatefulSet',
    daemonset: 'DaemonSet',
    cronjob: 'CronJob',
    job_name: 'Job',
    replicaset: 'ReplicaSet',
  }),
  /** A static pod is owned by its node. */
  NO_WORKLOAD = ['', '<none>', 'Node'],
  RANKS = { alarm: 0, pending: 1, ok: 2 },
  collator = new Intl.Collator('en', { numeric: true }),
  compare = (a: string, b: string): number => (a === b ? 0 : collator.compare(a, b));

export function groupBy<T>(items: readonly T[], key: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const k = key(item);
    if (!groups.get(k)?.push(item)) groups.set(k, [item]);
  }
  return groups;
}

export const unhealthyFirst = (a: Listed, b: Listed): number =>
  RANKS[a.health] - RANKS[b.health] ||
  compare(a.namespace ?? '', b.namespace ?? '') ||
  compare(a.name, b.name);

const totalRestarts = (items: readonly { restarts: number }[]): number =>
    items.reduce((sum, item) => sum + item.restarts, 0),
  ownerKey = (namespace = '', owner?: Owner): string =>
    owner ? `${namespace}/${owner.kind}/${owner.name}` : '',
  asOwner = (kind = '', name = ''): Owner | undefined =>
    NO_WORKLOAD.includes(kind) ? undefined : { kind, name };

function controllerIn(labels: Labels): Owner | undefined {
  const found = KINDS.find(([name]) => labels[name]);
  return found && asOwner(found[1], labels[found[0]]);
}

/** The samples of one object. */
class Fields {
  readonly samples: readonly Sample[];
  constructor(samples: readonly Sample[] = []) {
    this.samples = samples;
  }
  all(field: Field): Sample[] {
    return this.samples.filter((s) => s.metric.field === field);
  }
  labels(field: Field): Labels | undefined {
    return this.all(field)[0]?.metric;
  }
  has(field: Field): boolean {
    return !!this.labels(field);
  }
  value(field: Field, scale = 1): number | undefined {
    const [sample] = this.all(field);
    return sample && parseValue(sample.value[1]) * scale;
  }
  quantities(field: Field): Quantities {
    return Object.fromEntries(
      this.all(field).map((s) => [s.metric.resource, parseValue(s.value[1])]),
    );
  }
  /** Omits the samples without a key. */
  split(key: (labels: Labels) => string | undefined): Map<string, Fields> {
    const groups = groupBy(this.samples, (s) => key(s.metric) ?? '');
    groups.delete('');
    return new Map([...groups].map(([k, samples]) => [k, new Fields(samples)]));
  }
}
type Controllers = ReadonlyMap<string, Fields>;

/** The Deployment of a ReplicaSet, the CronJob of a Job, or else the controller itself. */
function topOwner(controllers: Controllers, namespace: string, owner: Owner): Owner {
  const f = controllers.get(ownerKey(namespace, owner)),
    parent = f?.labels('replicaSetOwner') ?? f?.labels('jobOwner');
  return asOwner(parent?.owner_kind, parent?.owner_name) ?? owner;
}

const readContainer = ([name, f]: [string, Fields]): Container => ({
  name,
  init: f.samples.some((s) => s.metric.init),
  ready: !f.has('containerNotReady'),
  restarts: f.value('restarts') ?? 0,
  image: f.labels('image')?.image_spec || f.labels('image')?.image,
  message: f.labels('message')?.message,
  waiting: f.labels('waiting')?.reason,
  terminated: f.has('completed') ? 'Completed' : f.labels('terminated')?.reason,
  last: {
    reason: f.labels('lastReason')?.reason,
    exitCode: f.value('exitCode'),
    timeMs: f.value('lastTime', 1000),
  },
  usage: { cpu: f.value('cpu'), memory: f.value('memory') },
  request: f.quantities('request'),
  limit: f.quantities('limit'),
});

function readPod(f: Fields, controllers: Controllers, atMs: number): Pod {
  const {
      namespace = '',
      pod = '',
      node = '',
      created_by_kind,
      created_by_name,
    } = f.labels('pod')!,
    owner = asOwner(created_by_kind, created_by_name),
    containers = [...f.split((l) => l.container)]
      .map(readContainer)
      .sort((a, b) => Number(b.init) - Number(a.init) || compare(a.name, b.name)),
    facts: PodFacts = {
      name: pod,
      namespace,
      node,
      workload: owner && topOwner(controllers, namespace, owner),
      createdMs: f.value('pod', 1000)!,
      deletionMs: f.value('deletion', 1000),
      phase: f.labels('phase')?.phase ?? 'Running',
      phaseReason: f.labels('podReason')?.reason,
      ready: !f.has('notReady'),
      unschedulable: f.has('unschedulable'),
      message: f.labels('message')?.message,
      containerCount: f.value('containerCount') ?? 1,
      containers,
      restarts: totalRestarts(containers),
    };
  return Object.assign(facts, podStatus(facts, atMs));
}

const readJob = (f: Fields): Job => ({
  name: f.labels('job')!.job_name!,
  createdMs: f.value('job', 1000)!,
  result: f.has('jobFailed') ? 'Failed' : f.has('jobComplete') ? 'Complete' : undefined,
  reason: f.labels('jobReason')?.reason,
});

function readWorkloads(controllers: Controllers, allPods: readonly Pod[]): Workload[] {
  const podsOf = groupBy(allPods, (p) => ownerKey(p.namespace, p.workload)),
    members = [...controllers.values()].map((fields) => {
      const { metric } = fields.samples[0]!,
        namespace = metric.namespace ?? '';
      return { fields, namespace, owner: topOwner(controllers, namespace, controllerIn(metric)!) };
    });
  return [...groupBy(members, (m) => ownerKey(m.namespace, m.owner))].map(([key, group]) => {
    const f = controllers.get(key) ?? new Fields(),
      desired = f.value('desired'),
      pods = podsOf.get(key) ?? [],
      facts: WorkloadFacts = {
        ...group[0]!.owner,
        namespace: group[0]!.namespace,
        replicas:
          desired === undefined
            ? undefined
            : { desired, ready: f.value('ready') ?? 0, updated: f.value('updated') },
        message: f.labels('message')?.message,
        stuck: f.has('stuck'),
        suspended: f.has('suspended'),
        schedule: f.labels('cronJob')?.schedule,
        jobs: group
          .flatMap(({ fields }) => (fields.has('job') ? [readJob(fields)] : []))
          .sort((a, b) => b.createdMs - a.createdMs),
        pods,
        restarts: totalRestarts(pods),
      };
    return { ...facts, ...workloadStatus(facts) };
  });
}

function readNode(name: string, f: Fields, pods: Pod[] = []): Node {
  const facts: NodeFacts = {
    name,
    version: f.labels('node')!.kubelet_version ?? '',
    conditions: new Map(
      f.all('condition').map(({ metric }) => [metric.condition!, metric.status!]),
    ),
    message: f.labels('message')?.message,
    cordoned: f.has('cordoned'),
    allocatable: f.quantities('allocatable'),
    requested: f.quantities('requested'),
    pods,
  };
  return { ...facts, ...nodeStatus(facts) };
}

export function readCluster(samples: readonly Sample[], atMs: number): Cluster {
  const all = new Fields(samples),
    controllers = all.split((l) => ownerKey(l.namespace, controllerIn(l))),
    pods = [...all.split((l) => l.pod && `${l.namespace}/${l.pod}`).values()]
      .filter((f) => f.has('pod'))
      .map((f) => readPod(f, controllers, atMs))
      .sort(unhealthyFirst),
    podsOn = groupBy(pods, (p) => p.node),
    unavailable = all.all('unavailable').map((s) => s.metric.resource);
  return {
    atMs,
    pods,
    workloads: readWorkloads(controllers, pods).sort(unhealthyFirst),
    nodes: [...all.split((l) => (l.pod ? '' : l.node))]
      .filter(([, f]) => f.has('node'))
      .map(([name, f]) => readNode(name, f, podsOn.get(name)))
      .sort(unhealthyFirst),
    warnings: unavailable.length
      ? [
          `Belfry cannot read ${unavailable.join(', ')} from the Kubernetes API. See Status for the cause.`,
        ]
      : [],
  };
}
