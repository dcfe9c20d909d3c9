// The Kubernetes overview: namespaces, nodes, workloads, pods and events, with the unhealthy objects first.
import { groupBy, unhealthyFirst } from '../../lib/kubernetes/cluster.ts';
import type { Cluster, Pod, Workload } from '../../lib/kubernetes/types.ts';
import { clock } from '../../lib/timespec.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { KubernetesEvents } from '../../parts/kubernetes_events.tsx';
import {
  ClusterFilters,
  ClusterWarnings,
  HealthCounts,
  NODE_COLUMNS,
  ObjectPanel,
  ObjectTable,
  podColumns,
  WORKLOAD_COLUMNS,
  type Column,
} from '../../parts/kubernetes_tables.tsx';
import { ListSearch } from '../../parts/list_search.tsx';
import { matching, useCluster } from '../../state/kubernetes.ts';
import { serverNow } from '../../state/time.ts';
import { helpUrl, href, param, place } from '../../state/url.ts';

const SUMMARY_ROWS = 5,
  ROWS = 10;

interface Namespace {
  name: string;
  workloads: Workload[];
  pods: Pod[];
}
const NAMESPACE_COLUMNS: readonly Column<Namespace>[] = [
  {
    title: 'Name',
    cell: ({ name }) => (
      <a class="name" href={href('/kubernetes', { ...place.value.params, ns: name })}>
        {name}
      </a>
    ),
  },
  { title: 'Workloads', look: 'labeled', cell: (n) => <HealthCounts of={n.workloads} /> },
  { title: 'Pods', look: 'labeled', cell: (n) => <HealthCounts of={n.pods} /> },
];

/** In the order of their least healthy objects. */
const namespacesOf = (objects: (Workload | Pod)[]): Namespace[] =>
  [...groupBy(objects.sort(unhealthyFirst), (o) => o.namespace)].map(([name, own]) => ({
    name,
    workloads: own.filter((o) => 'pods' in o),
    pods: own.filter((o) => 'phase' in o),
  }));

const hasObjects = (c: Cluster): boolean => c.nodes.length + c.workloads.length + c.pods.length > 0;

export default function KubernetesPage() {
  const l = useCluster({});
  return (
    <div class="page kube-list">
      <div class="head">
        <h1>Kubernetes</h1>
        {l.data && hasObjects(l.data) && (
          <>
            <span class="sub">state at {clock(l.data.atMs, serverNow(), true)}</span>
            <span class="grow" />
            <ClusterFilters cluster={l.data} />
            <ListSearch label="Find by name or status" />
          </>
        )}
      </div>
      <ClusterWarnings cluster={l.data} />
      <Panel l={l} what="the Kubernetes state" rows={8}>
        {(cluster) => (hasObjects(cluster) ? <Objects cluster={cluster} /> : <NoObjects />)}
      </Panel>
    </div>
  );
}

const NoObjects = () => (
  <section class="panel" aria-label="Kubernetes">
    <Empty
      icon="layers"
      title="No Kubernetes objects at the end of this time range"
      actions={
        <a class="ctl sm" href={helpUrl()}>
          Set up Kubernetes monitoring
        </a>
      }
    >
      Install the Helm chart, enable <span class="mono">scrape.kubernetes_state</span>, or scrape
      kube-state-metrics.
    </Empty>
  </section>
);

function Objects({ cluster }: { cluster: Cluster }) {
  const workloads = matching(cluster.workloads),
    pods = matching(cluster.pods);
  return (
    <>
      <div class="kube-summary">
        <section class="panel oh" aria-label="Namespaces">
          <header>
            <h2>Namespaces</h2>
          </header>
          <ObjectTable
            rows={namespacesOf([...workloads, ...pods])}
            columns={NAMESPACE_COLUMNS}
            first={SUMMARY_ROWS}
          />
        </section>
        {cluster.nodes.length > 0 && (
          <ObjectPanel
            title="Nodes"
            rows={matching(cluster.nodes)}
            columns={NODE_COLUMNS}
            first={SUMMARY_ROWS}
          />
        )}
      </div>
      <ObjectPanel title="Workloads" rows={workloads} columns={WORKLOAD_COLUMNS} first={ROWS} />
      <ObjectPanel title="Pods" rows={pods} columns={podColumns(cluster.atMs)} first={ROWS} />
      <KubernetesEvents of={{ namespace: param('ns') || undefined }} search={param('q')} />
    </>
  );
}
