// Tables of Kubernetes objects, and their filters.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { EntityType } from '../lib/entity.ts';
import { isFinished } from '../lib/kubernetes/status.ts';
import type { Cluster, Node, Pod, Quantities, Status, Workload } from '../lib/kubernetes/types.ts';
import { lasted } from '../lib/timespec.ts';
import { fmt, whole } from '../lib/units.ts';
import { entityHref } from '../state/entity_links.ts';
import { param, setParams } from '../state/url.ts';
import { Choose } from './choose.tsx';
import { Mid } from './mid.tsx';
import { openRowLink } from './row_link.ts';
import { Seg } from './seg.tsx';
import { Glyph, type State } from './state.tsx';

const MORE_ROWS = 100;

export interface Column<T> {
  title: string;
  cell: (row: T) => ComponentChildren;
  /** `num` is right-aligned, and `prose` wraps. On narrow screens, only `num` and `labeled` show their title. */
  look?: 'num' | 'prose' | 'labeled';
}

/** Renders `first` rows, and more on request. A click on a row follows its first link. */
export function ObjectTable<T>({
  rows,
  columns,
  first,
}: {
  rows: readonly T[];
  columns: readonly Column<T>[];
  first: number;
}) {
  const [count, setCount] = useState(first);
  if (!rows.length) return <p class="note">None match the filters.</p>;
  return (
    <div class="tx">
      <table class="tbl cards-s kube-table">
        <thead>
          <tr>
            {columns.map(({ title, look }) => (
              <th key={title} scope="col" class={look}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, count).map((row, i) => (
            <tr key={i} onClick={openRowLink}>
              {columns.map(({ title, cell, look }) => (
                <td
                  key={title}
                  class={look}
                  data-head={look && look !== 'prose' ? title : undefined}
                >
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > count && (
        <div class="more-row">
          <button type="button" class="ctl sm" onClick={() => setCount(count + MORE_ROWS)}>
            Show more
          </button>{' '}
          <span class="faint small">
            {whole(count)} of {whole(rows.length)}
          </span>
        </div>
      )}
    </div>
  );
}

export const StatusText = ({ of }: { of: { health: State; status: string } }) => (
  <span class={`kube-status ${of.health === 'ok' ? '' : `c-${of.health}`}`}>
    <Glyph s={of.health} />
    {of.status}
  </span>
);

/** "2 failing, 1 not ready, 40 healthy" */
export const HealthCounts = ({ of }: { of: readonly Status[] }) => (
  <span class="kube-counts">
    {(
      [
        ['alarm', 'failing'],
        ['pending', 'not ready'],
        ['ok', 'healthy'],
      ] as const
    ).map(([health, word]) => {
      const count = of.filter((o) => o.health === health).length;
      return (
        count > 0 && <StatusText key={health} of={{ health, status: `${whole(count)} ${word}` }} />
      );
    })}
  </span>
);

export const ObjectPanel = <T extends Status>({
  title,
  ...table
}: { title: string } & Parameters<typeof ObjectTable<T>>[0]) => (
  <section class="panel oh" aria-label={title}>
    <header class="kube-header">
      <h2>{title}</h2>
      <HealthCounts of={table.rows} />
    </header>
    <ObjectTable {...table} />
  </section>
);

export const nameColumn = (type: EntityType): Column<{ name: string; namespace?: string }> => ({
  title: 'Name',
  cell: ({ name, namespace }) => (
    <a class="name" href={entityHref({ type, name, namespace })} aria-label={name}>
      <Mid text={name} />
    </a>
  ),
});
const NAMESPACE: Column<{ namespace: string }> = { title: 'Namespace', cell: (o) => o.namespace },
  STATUS: Column<Status> = { title: 'Status', cell: (o) => <StatusText of={o} /> },
  REASON: Column<Status> = {
    title: 'Reason',
    look: 'prose',
    cell: ({ reason }) =>
      reason && (
        <span class="kube-reason" title={reason}>
          {reason}
        </span>
      ),
  };
export const RESTARTS: Column<{ restarts: number }> = {
  title: 'Restarts',
  look: 'num',
  cell: (o) => whole(o.restarts),
};

/** Containers have no status until the kubelet has accepted the pod. */
export function readyContainers({ containers, containerCount, phase }: Pod): string {
  const notReady = containers.filter((c) => !c.ready).length;
  return notReady || phase === 'Running' ? `${containerCount - notReady}/${containerCount}` : '0';
}

export const podColumns = (atMs: number): Column<Pod>[] => [
  nameColumn('pod'),
  NAMESPACE,
  STATUS,
  { title: 'Ready', look: 'num', cell: readyContainers },
  RESTARTS,
  { title: 'Age', look: 'num', cell: (p) => p.createdMs > 0 && lasted(atMs - p.createdMs) },
  {
    title: 'Node',
    look: 'labeled',
    cell: ({ node }) =>
      node && (
        <a href={entityHref({ type: 'host', name: node })} aria-label={node}>
          <Mid text={node} />
        </a>
      ),
  },
  REASON,
];

export const WORKLOAD_COLUMNS: readonly Column<Workload>[] = [
  nameColumn('workload'),
  NAMESPACE,
  STATUS,
  { title: 'Ready', look: 'num', cell: ({ replicas: r }) => r && `${r.ready}/${r.desired}` },
  RESTARTS,
  { title: 'Kind', cell: (w) => w.kind },
  REASON,
];

const requestedShare = ({ requested, allocatable }: Node, resource: keyof Quantities): string =>
  allocatable[resource] ? fmt((requested[resource] ?? 0) / allocatable[resource], 'ratio') : '';

export const NODE_COLUMNS: readonly Column<Node>[] = [
  nameColumn('host'),
  STATUS,
  { title: 'Active pods', look: 'num', cell: (n) => n.pods.filter((p) => !isFinished(p)).length },
  { title: 'CPU requests', look: 'num', cell: (n) => requestedShare(n, 'cpu') },
  { title: 'Memory requests', look: 'num', cell: (n) => requestedShare(n, 'memory') },
];

export function ClusterFilters({ cluster }: { cluster: Cluster }) {
  const namespaces = new Set([...cluster.workloads, ...cluster.pods].map((o) => o.namespace));
  return (
    <>
      <Seg
        label="Health"
        value={param('show')}
        options={[
          ['', 'All'],
          ['unhealthy', 'Unhealthy'],
        ]}
        onPick={(show) => setParams({ show })}
      />
      <Choose
        label="Namespace"
        value={param('ns')}
        options={[['', 'All namespaces'], ...[...namespaces].sort().map((n) => [n, n] as const)]}
        onPick={(ns) => setParams({ ns })}
      />
    </>
  );
}

export const ClusterWarnings = ({
  cluster,
  error,
}: {
  cluster: Cluster | null;
  error?: string;
}) => (
  <>
    {[
      ...(error ? [`Could not load the Kubernetes state: ${error}`] : []),
      ...(cluster?.warnings ?? []),
    ].map((text) => (
      <p key={text} class="stale-note" role="status">
        <Glyph s="undet" /> {text}
      </p>
    ))}
  </>
);
