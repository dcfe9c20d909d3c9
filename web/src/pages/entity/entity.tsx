// The page of a service, dependency, host, container, pod or workload. The server supplies its relations and selectors.
import { computed } from '@preact/signals';
import type { ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import { alarmsOfEntity } from '../../api/alarms.ts';
import { getEntity, type EntityDetail } from '../../api/entities.ts';
import { displayName, entityKey, type EntityRef } from '../../lib/entity.ts';
import { FiringCauses } from '../../parts/alarm_causes.tsx';
import { Panel } from '../../parts/empty.tsx';
import EntityAlarms from '../../parts/entity_alarms.tsx';
import { scopeText } from '../../parts/entity_table.tsx';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { LinkTabs } from '../../parts/link_tabs.tsx';
import { Mid } from '../../parts/mid.tsx';
import { whatChangedHref } from '../../state/cause_links.ts';
import { entityHref, entityInUrl } from '../../state/entity_links.ts';
import { frame, usePoll } from '../../state/live.ts';
import { EventMarkers } from '../../state/markers.tsx';
import { range } from '../../state/time.ts';
import { pageTitle } from '../../state/title.ts';
import { href, page, param } from '../../state/url.ts';
import { HostStatus } from './host.tsx';
import { CoveredAlarms } from './covered.tsx';
import { Incident } from './incident.tsx';
import { KubernetesState } from './kubernetes.tsx';
import { LogsTab } from './logs.tsx';
import { Overview } from './overview.tsx';
import { Requests } from './requests.tsx';
import { Resources } from './resources.tsx';
import { Captured, isKubernetesObject, tabHref, type TabProps } from './tab.ts';
import { Traces } from './traces.tsx';

const REFRESH_MS = 10_000,
  FIRING_SHOWN = 3;

const firingCount = computed(() => frame.value.data?.alarms_ringing);

const TABS: readonly { id: string; title: string; Body: ComponentType<TabProps> }[] = [
  { id: 'overview', title: 'Overview', Body: Overview },
  { id: 'requests', title: 'Requests', Body: Requests },
  { id: 'errors', title: 'Errors', Body: later<TabProps>(() => import('../../parts/errors.tsx')) },
  { id: 'logs', title: 'Logs', Body: LogsTab },
  { id: 'traces', title: 'Traces', Body: Traces },
  { id: 'profiles', title: 'Profiles', Body: (p: TabProps) => <Captured {...p} view="profile" /> },
  { id: 'resources', title: 'Resources', Body: Resources },
  { id: 'alarms', title: 'Alarms', Body: EntityAlarms },
];

export default function EntityPage() {
  const wanted = entityInUrl();
  return wanted && <Lookup key={entityKey(wanted) + param('tenant')} wanted={wanted} />;
}

function Lookup({ wanted }: { wanted: EntityRef }) {
  const l = usePoll((s) => getEntity(wanted, s), REFRESH_MS, true).value,
    shown = l.data ?? wanted,
    title = displayName(shown),
    list = page.value!;
  useEffect(() => {
    pageTitle.value = title;
  }, [title]);
  return (
    <div class="page entity">
      <div class="head">
        <a class="entity-list" href={href(list.path)}>
          <Ico n={list.icon} s />
          {list.title}
        </a>
        <h1 class="cut" title={shown.name}>
          <Mid text={shown.name} />
        </h1>
        {shown.namespace && (
          <span class="chip" title="Namespace">
            {shown.namespace}
          </span>
        )}
        {shown.environment && (
          <span class="chip" title="Environment">
            {shown.environment}
          </span>
        )}
        {l.data?.type === 'host' && <HostStatus entity={l.data} />}
        {!!l.data?.alternatives.length && (
          <nav
            class="tags entity-others"
            aria-label="Same name in other environments or namespaces"
          >
            <span class="faint small">Also in</span>
            {l.data.alternatives.map((e) => (
              <a key={entityKey(e)} class="link small" href={entityHref(e, { tab: param('tab') })}>
                {scopeText(e) || 'no environment'}
              </a>
            ))}
          </nav>
        )}
        <a class="ctl sm what-changed" href={whatChangedHref(range.value, shown)}>
          <Ico n="search" s />
          What changed?
        </a>
      </div>
      <Panel l={l} what={`this ${wanted.type}`} rows={8}>
        {(entity) => <Content key={entityKey(entity)} entity={entity} />}
      </Panel>
    </div>
  );
}

function Content({ entity }: { entity: EntityDetail }) {
  const firing = usePoll(
      (s) => alarmsOfEntity(entity, s, { state: 'ALARM', limit: FIRING_SHOWN }),
      REFRESH_MS,
      true,
      [firingCount.value],
    ).value.data,
    // A link to an operation needs no tab.
    current = TABS.find((t) => t.id === (param('tab') || (param('op') && 'requests'))) ?? TABS[0]!;
  return (
    <>
      {!!firing?.alarms.length && <Incident entity={entity} firing={firing} />}
      <CoveredAlarms entity={entity} />
      <LinkTabs
        class="entity-tabs"
        label={`Views of ${entity.name}`}
        current={current.id}
        tabs={TABS.map(({ id, title }) => ({
          id,
          href: tabHref(id),
          title: (
            <>
              {title}
              {id === 'alarms' && !!firing?.total && (
                <span class="badge alarm">{firing.total}</span>
              )}
            </>
          ),
        }))}
      />
      {current.id === 'overview' && isKubernetesObject(entity) && (
        <KubernetesState entity={entity} />
      )}
      {!!firing?.alarms.length && current.id === 'overview' && (
        <FiringCauses alarms={firing.alarms} />
      )}
      <EventMarkers entity={entity}>
        <current.Body entity={entity} />
      </EventMarkers>
    </>
  );
}
