// The list of dependencies, containers, pods or workloads.
import type { EntityType } from '../../lib/entity.ts';
import { plural, whole } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { EntityTable } from '../../parts/entity_table.tsx';
import { Ico } from '../../parts/icon.tsx';
import { useEntities } from '../../state/entities.ts';
import { entityTypeInUrl } from '../../state/entity_links.ts';
import { href, page, param, setParams } from '../../state/url.ts';

const SOURCES: Partial<Record<EntityType, string>> = {
  dependency:
    'Databases, queues and external APIs appear when a traced or captured service calls them.',
  container: 'Containers appear when cAdvisor metrics, logs or OpenTelemetry resources name them.',
  pod: 'Pods appear when Kubernetes metrics, logs or OpenTelemetry resources name them.',
  workload: 'Deployments, StatefulSets, DaemonSets and CronJobs appear when telemetry names them.',
};

export default function EntitiesPage() {
  const type = entityTypeInUrl()!,
    { title, icon } = page.value!,
    many = title.toLowerCase(),
    search = param('q'),
    l = useEntities(type, search);
  return (
    <div class="page">
      <div class="head">
        <h1>{title}</h1>
        <span class="sub" role="status">
          {l.data && plural(l.data.total, type, many)}
        </span>
        <span class="grow" />
        <label class="field dash-q">
          <Ico n="search" s />
          <input
            value={search}
            placeholder={`Find a ${type}`}
            aria-label={`Find a ${type}`}
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => setParams({ q: e.currentTarget.value }, true)}
          />
        </label>
      </div>
      <section class="panel oh" aria-label={title}>
        <Panel l={l} what={`the ${many}`} rows={6}>
          {({ entities, total }) =>
            entities.length ? (
              <>
                <EntityTable entities={entities} />
                {total > entities.length && (
                  <p class="note">
                    The list is limited to {whole(entities.length)}. Search by name to find the
                    others.
                  </p>
                )}
              </>
            ) : search ? (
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
            )
          }
        </Panel>
      </section>
    </div>
  );
}
