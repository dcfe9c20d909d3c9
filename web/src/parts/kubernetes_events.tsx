// Kubernetes events, newest first. A repeated event appears once, with its latest count.
import { listKubernetesEvents, type ChangeEvent, type EntityFilter } from '../api/events.ts';
import { groupBy } from '../lib/kubernetes/cluster.ts';
import { clock, fullTime } from '../lib/timespec.ts';
import { whole } from '../lib/units.ts';
import { entityHref } from '../state/entity_links.ts';
import { useAsk } from '../state/live.ts';
import { range, serverNow } from '../state/time.ts';
import { param, setParams } from '../state/url.ts';
import { Panel } from './empty.tsx';
import { Ico } from './icon.tsx';
import { ObjectTable, type Column } from './kubernetes_tables.tsx';
import { Mid } from './mid.tsx';
import { Seg } from './seg.tsx';

const ROWS = 6;

const objectOf = ({ kubernetes: k }: ChangeEvent): string => `${k?.kind.toLowerCase()}/${k?.name}`;

const COLUMNS: readonly Column<ChangeEvent>[] = [
  {
    title: 'Reason',
    cell: (e) =>
      e.kubernetes?.severity === 'warning' ? (
        <span class="kube-status c-pending">
          <span role="img" aria-label="Warning">
            <Ico n="alert" s />
          </span>
          {e.title}
        </span>
      ) : (
        e.title
      ),
  },
  {
    title: 'Last seen',
    cell: (e) => <time title={fullTime(e.time_ms)}>{clock(e.time_ms, serverNow(), true)}</time>,
  },
  { title: 'Count', look: 'num', cell: (e) => whole(e.kubernetes?.count ?? 1) },
  {
    title: 'Object',
    cell: (e) =>
      e.entities[0] ? (
        <a href={entityHref(e.entities[0])} aria-label={objectOf(e)}>
          <Mid text={objectOf(e)} />
        </a>
      ) : (
        <Mid text={objectOf(e)} />
      ),
  },
  { title: 'Message', look: 'prose', cell: (e) => e.description },
];

const latestOfEach = (events: readonly ChangeEvent[]): ChangeEvent[] =>
  [
    ...groupBy(events, (e) =>
      [e.kubernetes?.namespace, objectOf(e), e.title, e.description].join(),
    ).values(),
  ].map((repeats) => repeats[0]!);

/** Without a name in `of`, it starts with only the warnings. */
export function KubernetesEvents({
  of: { type, name, namespace },
  search,
}: {
  of: EntityFilter;
  search?: string;
}) {
  const r = range.value,
    shown = param('events') || (name ? 'all' : 'warning'),
    filter = { type, name, namespace, search, warningsOnly: shown === 'warning' },
    about = JSON.stringify([filter, param('tenant')]),
    l = useAsk((s) => listKubernetesEvents(filter, r, s), [about, r.fromMs, r.toMs], about).value;
  return (
    <section class="panel oh" aria-label="Kubernetes events">
      <header class="kube-header">
        <h2>Kubernetes events</h2>
        {l.data?.truncated && <span class="sub">newest {l.data.events.length}</span>}
        <span class="r">
          <Seg
            label="Event type"
            value={shown}
            options={[
              ['all', 'All'],
              ['warning', 'Warnings'],
            ]}
            onPick={(events) => setParams({ events })}
          />
        </span>
      </header>
      <Panel l={l} what="the events">
        {({ events }) =>
          events.length ? (
            <ObjectTable
              rows={latestOfEach(events)}
              columns={COLUMNS.filter((c) => type !== 'pod' || c.title !== 'Object')}
              first={ROWS}
            />
          ) : (
            <p class="note">No matching events in this time range.</p>
          )
        }
      </Panel>
    </section>
  );
}
