// The first tab: the entity's main charts, what it is connected to, what changed, and what it logged last.
import { useState } from 'preact/hooks';
import type { Entity, EntityDetail } from '../../api/entities.ts';
import { entityKey } from '../../lib/entity.ts';
import { Empty } from '../../parts/empty.tsx';
import EntityAlarms from '../../parts/entity_alarms.tsx';
import { ENTITY_ICONS } from '../../parts/entity_table.tsx';
import Changes from '../../parts/changes.tsx';
import { Ico } from '../../parts/icon.tsx';
import Slos from '../../parts/slos.tsx';
import { entityHref } from '../../state/entity_links.ts';
import { LatestLogs } from './logs.tsx';
import { Machine } from './machine.tsx';
import { servesRequests } from './queries.ts';
import { RequestCharts } from './requests.tsx';
import { UsageCharts } from './resources.tsx';
import { BlindSpots, isKubernetesObject, type TabProps } from './tab.ts';

const RELATIONS = [
    ['called_by', 'Called by'],
    ['calls', 'Calls'],
    ['runs_on', 'Runs on'],
    ['runs', 'Runs'],
  ] as const,
  RELATED_SHOWN = 12;

/** The built-in alarms for a pod belong to its workload. */
const alarmSubject = (e: EntityDetail): Entity =>
  (e.type === 'pod' && e.relations.find((r) => r.entity.type === 'workload')?.entity) || e;

export const Overview = ({ entity }: TabProps) => (
  <>
    {servesRequests(entity) ? <RequestCharts entity={entity} /> : <UsageCharts entity={entity} />}
    {servesRequests(entity) && <BlindSpots entity={entity} />}
    {entity.type === 'host' && <Machine entity={entity} />}
    {isKubernetesObject(entity) && (
      <>
        <LatestLogs entity={entity} />
        <EntityAlarms entity={alarmSubject(entity)} />
      </>
    )}
    <div class="entity-columns">
      <section class="panel" aria-labelledby="related">
        <header>
          <h2 id="related">Related</h2>
        </header>
        {RELATIONS.map(([id, title]) => (
          <Related
            key={id}
            title={title}
            entities={entity.relations.filter((r) => r.relation === id).map((r) => r.entity)}
          />
        ))}
        {!entity.relations.length && (
          <Empty icon="services" title="No related services or infrastructure" />
        )}
      </section>
      <Changes entity={entity} />
    </div>
    {entity.type === 'service' && (
      <Slos
        target={{
          service: entity.name,
          namespace: entity.namespace,
          environment: entity.environment,
        }}
      />
    )}
    {!isKubernetesObject(entity) && <LatestLogs entity={entity} />}
  </>
);

function Related({ title, entities }: { title: string; entities: readonly Entity[] }) {
  const [all, setAll] = useState(false),
    shown = all ? entities : entities.slice(0, RELATED_SHOWN);
  if (!entities.length) return null;
  return (
    <nav class="related-row" aria-label={title}>
      <span class="faint small">{title}</span>
      <span class="tags">
        {shown.map((e) => (
          <a
            key={entityKey(e)}
            class="ctl sm"
            href={entityHref(e)}
            title={`${e.type} ${e.display_name}`}
          >
            <Ico n={ENTITY_ICONS[e.type]} s />
            <span class="cut">
              {shown.some((x) => x !== e && x.type === e.type && x.name === e.name)
                ? e.display_name
                : e.name}
            </span>
            {!servesRequests(e) && <span class="faint">{e.type}</span>}
          </a>
        ))}
        {shown.length < entities.length && (
          <button type="button" class="ctl sm ghost" onClick={() => setAll(true)}>
            {entities.length - shown.length} more
          </button>
        )}
      </span>
    </nav>
  );
}
