// The list of dependencies, containers, pods or workloads.
import type { EntityList, EntityType } from '../../api/entities.ts';
import { clock } from '../../lib/timespec.ts';
import { plural, whole } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { EntityTable } from '../../parts/entity_table.tsx';
import {
  ClusterFilters,
  ClusterWarnings,
  ObjectPanel,
  ObjectTable,
  podColumns,
  WORKLOAD_COLUMNS,
} from '../../parts/kubernetes_tables.tsx';
import { ListSearch } from '../../parts/list_search.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useEntities } from '../../state/entities.ts';
import { entityTypeInUrl } from '../../state/entity_links.ts';
import { matching, useCluster } from '../../state/kubernetes.ts';
import { range, serverNow } from '../../state/time.ts';
import { href, page, param } from '../../state/url.ts';
import { CONTAINER_COLUMNS, useContainers } from './containers.tsx';

const SOURCES: Partial<Record<EntityType, string>> = {
  dependency:
    'Databases, queues and external APIs appear when a traced or captured service calls them.',
  container: 'Containers appear when cAdvisor metrics, logs or OpenTelemetry resources name them.',
  pod: 'Pods appear when Kubernetes metrics, logs or OpenTelemetry resources name them.',
  workload: 'Deployments, StatefulSets, DaemonSets and CronJobs appear when telemetry names them.',
};

const STATE_ROWS = 50;

export default function EntitiesPage() {
  const type = entityTypeInUrl()!,
    { title } = page.value!,
    l = useEntities(type, param('q')),
    state = useCluster(type === 'pod' || type === 'workload' ? {} : null),
    objects = (type === 'pod' ? state.data?.pods : state.data?.workloads) ?? [],
    cluster = objects.length ? state.data : null,
    engines = useContainers(type === 'container'),
    containers = engines.data ?? [],
    isStatePending = [state, engines].some((x) => x.loading && !x.data && !x.error);
  return (
    <div class="page kube-list">
      <div class="head">
        <h1>{title}</h1>
        <span class="sub" role="status">
          {cluster
            ? `state at ${clock(cluster.atMs, serverNow(), true)}`
            : containers.length
              ? `state at ${clock(Math.min(range.value.toMs, serverNow()), serverNow(), true)}`
              : l.data && plural(l.data.total, type, title.toLowerCase())}
        </span>
        <span class="grow" />
        {cluster && <ClusterFilters cluster={cluster} />}
        <ListSearch label={`Find a ${type}`} />
      </div>
      <ClusterWarnings cluster={state.data} error={state.error} />
      {engines.error && (
        <p class="stale-note" role="status">
          <Glyph s="undet" /> Could not load the container state: {engines.error}
        </p>
      )}
      {cluster ? (
        <>
          {type === 'pod' ? (
            <ObjectPanel
              title={title}
              rows={matching(cluster.pods)}
              columns={podColumns(cluster.atMs)}
              first={STATE_ROWS}
            />
          ) : (
            <ObjectPanel
              title={title}
              rows={matching(cluster.workloads)}
              columns={WORKLOAD_COLUMNS}
              first={STATE_ROWS}
            />
          )}
          {l.data && !param('show') && <WithoutState list={l.data} objects={objects} />}
        </>
      ) : containers.length ? (
        <>
          <section class="panel oh" aria-label={title}>
            <ObjectTable
              rows={matching(containers)}
              columns={CONTAINER_COLUMNS}
              first={STATE_ROWS}
            />
          </section>
          {l.data && <WithoutState list={l.data} objects={containers} />}
        </>
      ) : (
        <section class="panel oh" aria-label={title}>
          <Panel
            l={isStatePending ? { ...l, loading: true, data: null } : l}
            what={`the ${title.toLowerCase()}`}
            rows={6}
          >
            {(list) =>
              list.entities.length ? (
                <>
                  <EntityTable entities={list.entities} />
                  <LimitNote list={list} />
                </>
              ) : (
                <NoEntities type={type} />
              )
            }
          </Panel>
        </section>
      )}
    </div>
  );
}

const LimitNote = ({ list: { entities, total } }: { list: EntityList }) =>
  total > entities.length ? (
    <p class="note">
      This list covers the first {whole(entities.length)} names. Search by name to find the others.
    </p>
  ) : null;

function WithoutState({
  list,
  objects,
}: {
  list: EntityList;
  objects: readonly { name: string; namespace?: string }[];
}) {
  const current = new Set(objects.map((o) => `${o.namespace}/${o.name}`)),
    others = list.entities.filter(
      (e) =>
        !current.has(`${e.namespace}/${e.name}`) && (!param('ns') || e.namespace === param('ns')),
    );
  if (!others.length && list.total <= Math.max(list.entities.length, objects.length)) return null;
  return (
    <section class="panel oh" aria-labelledby="without-state">
      <header>
        <h2 id="without-state">Deleted, or known only from telemetry</h2>
      </header>
      {others.length > 0 && <EntityTable entities={others} />}
      <LimitNote list={list} />
    </section>
  );
}

function NoEntities({ type }: { type: EntityType }) {
  const { title, icon } = page.value!,
    many = title.toLowerCase();
  return param('q') ? (
    <Empty icon="filter" title={`No ${many} match this name`} />
  ) : (
    <Empty
      icon={icon}
      title={`No ${many} in this time range`}
      actions={
        <a class="ctl sm" href={href('/add')}>
          Add data
        </a>
      }
    >
      {SOURCES[type]}
    </Empty>
  );
}
