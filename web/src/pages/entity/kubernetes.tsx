// Leads the overview of a node, workload or pod: its state, the reason, and its Kubernetes events.
import type { ComponentChildren } from 'preact';
import { groupBy } from '../../lib/kubernetes/cluster.ts';
import { containerStatus, isFinished, lastTermination } from '../../lib/kubernetes/status.ts';
import type {
  Container,
  Node,
  Pod,
  Quantities,
  Status,
  Workload,
} from '../../lib/kubernetes/types.ts';
import { ago, clock, lasted } from '../../lib/timespec.ts';
import { digits3, fmt, plural, whole } from '../../lib/units.ts';
import { KubernetesEvents } from '../../parts/kubernetes_events.tsx';
import {
  ClusterWarnings,
  HealthCounts,
  ObjectTable,
  podColumns,
  readyContainers,
  RESTARTS,
  StatusText,
  type Column,
} from '../../parts/kubernetes_tables.tsx';
import { StateBadge } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { entityHref } from '../../state/entity_links.ts';
import { useCluster } from '../../state/kubernetes.ts';
import { serverNow } from '../../state/time.ts';
import type { TabProps } from './tab.ts';

const POD_ROWS = 5;

export function KubernetesState({ entity }: TabProps) {
  const { type, name, namespace } = entity,
    l = useCluster(type === 'host' ? { node: name } : { namespace, [type]: name });
  if (!l.data)
    return l.error ? (
      <ClusterWarnings cluster={null} error={l.error} />
    ) : (
      <Waiting rows={4} what="the Kubernetes state" sinceMs={l.sinceMs} />
    );
  const { nodes, workloads, pods, atMs, gone } = l.data,
    named = (o: { name: string }): boolean => o.name === name,
    // Workloads of different kinds can have the same name.
    panels =
      type === 'host'
        ? nodes.filter(named).map((n) => <NodeState key={n.name} node={n} atMs={atMs} />)
        : type === 'workload'
          ? workloads
              .filter(named)
              .map((w) => <WorkloadState key={w.kind} workload={w} atMs={atMs} />)
          : pods.map((p) => <PodState key={p.namespace} pod={p} atMs={atMs} gone={gone} />);
  return (
    <>
      <ClusterWarnings cluster={l.data} error={l.error} />
      {panels.length ? (
        panels
      ) : (
        <p class="faint small">No Kubernetes state at the end of this time range.</p>
      )}
      <KubernetesEvents of={entity} />
    </>
  );
}

/** Omits the facts without a value. */
const StatePanel = ({
  of,
  facts,
  children,
}: {
  of: Omit<Status, 'health'> & { health: Status['health'] | 'undet' };
  facts: readonly (readonly [string, ComponentChildren])[];
  children: ComponentChildren;
}) => (
  <section class="panel oh kube-state" aria-label="Kubernetes state">
    <p>
      <StateBadge s={of.health} word={of.status} />
      <b>{of.reason}</b>
    </p>
    <dl>
      {facts.map(
        ([title, value]) =>
          !!value && (
            <div key={title}>
              <dt>{title}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
    {children}
  </section>
);

const Pods = ({ pods, atMs, without }: { pods: Pod[]; atMs: number; without: string }) =>
  pods.length ? (
    <ObjectTable
      rows={pods}
      columns={podColumns(atMs).filter((c) => c.title !== without)}
      first={POD_ROWS}
    />
  ) : null;

/** CPU is in cores or millicores, as in a manifest. */
function quantity(of: Quantities, resource: keyof Quantities): string {
  const value = of[resource];
  if (value === undefined) return '–';
  if (resource === 'memory') return fmt(value, 'bytes');
  return value > 0 && value < 1
    ? `${Math.ceil(Number((value * 1000).toFixed(3)))}m`
    : digits3(value);
}

function NodeState({ node, atMs }: { node: Node; atMs: number }) {
  const requested = (resource: keyof Quantities): string =>
    `${quantity({ [resource]: 0, ...node.requested }, resource)} of ${quantity(node.allocatable, resource)} allocatable`;
  return (
    <StatePanel
      of={node}
      facts={[
        ['Pods', node.pods.length ? <HealthCounts key="pods" of={node.pods} /> : '0'],
        ['CPU requests', requested('cpu')],
        ['Memory requests', requested('memory')],
        ['Kubelet', node.version],
      ]}
    >
      <Pods pods={node.pods} atMs={atMs} without="Node" />
    </StatePanel>
  );
}

function WorkloadState({ workload: w, atMs }: { workload: Workload; atMs: number }) {
  const active = w.pods.filter((p) => !isFinished(p)),
    images = groupBy(
      (active.length ? active : w.pods).flatMap((p) => [
        ...new Set(p.containers.flatMap((c) => (c.image && !c.init ? [c.image] : []))),
      ]),
      (image) => image,
    ),
    [job] = w.jobs;
  return (
    <StatePanel
      of={w}
      facts={[
        ['Kind', w.kind],
        ['Ready replicas', w.replicas && `${w.replicas.ready}/${w.replicas.desired}`],
        ['Up to date', w.replicas?.updated?.toString()],
        ['Schedule', w.schedule],
        [
          'Last run',
          job?.createdMs && `${clock(job.createdMs, serverNow())} (${job.result ?? 'Active'})`,
        ],
        ['Restarts', whole(w.restarts)],
        [
          images.size > 1 ? 'Images' : 'Image',
          images.size &&
            [...images].map(([image, uses]) => (
              <span key={image} class="blk">
                <span class="mono">{image}</span>{' '}
                {images.size > 1 && <span class="faint small">({plural(uses.length, 'pod')})</span>}
              </span>
            )),
        ],
      ]}
    >
      <Pods pods={w.pods} atMs={atMs} without="Namespace" />
    </StatePanel>
  );
}

const usageColumn = (title: string, resource: keyof Quantities): Column<Container> => ({
  title: `${title} / request / limit`,
  look: 'num',
  cell: (c) => [c.usage, c.request, c.limit].map((q) => quantity(q, resource)).join(' / '),
});

const containerColumns = (pod: Pod): Column<Container>[] => [
  {
    title: 'Container',
    cell: (c) => (
      <>
        <span class="name">{c.name}</span> {c.init && <span class="faint">init</span>}
      </>
    ),
  },
  {
    title: 'Status',
    // The image comes from the container's status, which only the kubelet reports.
    cell: (c) =>
      c.image || pod.phase === 'Running' ? <StatusText of={containerStatus(c)} /> : 'Not started',
  },
  RESTARTS,
  {
    title: 'Last termination',
    look: 'labeled',
    cell: (c) =>
      [lastTermination(c), c.last.timeMs && ago(c.last.timeMs, serverNow())]
        .filter(Boolean)
        .join(', '),
  },
  usageColumn('CPU', 'cpu'),
  usageColumn('Memory', 'memory'),
  { title: 'Image', look: 'prose', cell: (c) => c.image && <span class="mono">{c.image}</span> },
];

function PodState({ pod, atMs, gone }: { pod: Pod; atMs: number; gone?: boolean }) {
  const link = (type: 'workload' | 'host', name?: string, namespace?: string) =>
    name && (
      <a class="link" href={entityHref({ type, name, namespace })}>
        {name}
      </a>
    );
  return (
    <StatePanel
      of={
        gone
          ? {
              health: 'undet',
              status: 'No longer reported',
              reason: `Last state, at ${clock(atMs, serverNow())}: ${pod.status}. ${pod.reason}`,
            }
          : pod
      }
      facts={[
        ['Ready containers', readyContainers(pod)],
        ['Restarts', whole(pod.restarts)],
        ['Phase', pod.phase],
        ['Age', pod.createdMs && lasted(atMs - pod.createdMs)],
        [pod.workload?.kind ?? '', link('workload', pod.workload?.name, pod.namespace)],
        ['Node', link('host', pod.node)],
      ]}
    >
      {pod.containers.length > 0 && (
        <ObjectTable rows={pod.containers} columns={containerColumns(pod)} first={Infinity} />
      )}
    </StatePanel>
  );
}
