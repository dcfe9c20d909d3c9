// The list of incidents, or the incident that the path names.
import { listIncidents } from '../../api/insights.ts';
import { plural, whole } from '../../lib/units.ts';
import { Head } from '../../parts/alarms_head.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { IncidentLinks } from '../../parts/incident_list.tsx';
import { Seg } from '../../parts/seg.tsx';
import { useAsk } from '../../state/live.ts';
import { now } from '../../state/time.ts';
import { environment, param, place, setParams } from '../../state/url.ts';
import { IncidentPage } from './detail.tsx';

const PAGE_SIZE = 50,
  STATUSES = [
    ['', 'All'],
    ['open', 'Open'],
    ['resolved', 'Resolved'],
  ] as const;

export default function Incidents() {
  const id = place.value.path.split('/')[2];
  return id ? <IncidentPage key={id + param('tenant')} id={id} /> : <List key={param('tenant')} />;
}

function List() {
  const status = STATUSES.find(([value]) => value === param('status'))?.[0] ?? '',
    offset = Math.max(0, Number.parseInt(param('offset'), 10) || 0),
    filter = { status, offset, limit: PAGE_SIZE, environment: environment.value },
    l = useAsk(
      (signal) => listIncidents(filter, signal),
      [status, offset, now.value],
      status + offset,
    ).value,
    pageButton = (label: string, to: number) => (
      <button
        type="button"
        class="ctl sm"
        onClick={() => setParams({ offset: to > 0 ? String(to) : undefined })}
      >
        {label}
      </button>
    );
  return (
    <div class="page cause-page">
      <Head tab="incidents" />
      <div class="head">
        <Seg
          label="Status"
          value={status}
          options={STATUSES}
          onPick={(picked) => setParams({ status: picked, offset: undefined })}
        />
        <span class="faint small" role="status">
          {l.data &&
            plural(l.data.total, 'incident') + (status ? '' : `, ${whole(l.data.open)} open`)}
        </span>
        <span class="grow" />
        {offset > 0 && pageButton('Previous', offset - PAGE_SIZE)}
        {offset + PAGE_SIZE < (l.data?.total ?? 0) && pageButton('Next', offset + PAGE_SIZE)}
      </div>
      <section class="panel oh" aria-label="Incidents">
        <Panel l={l} what="the incidents" rows={6}>
          {({ incidents }) =>
            incidents.length ? (
              <IncidentLinks incidents={incidents} />
            ) : (
              <Empty icon="check" title={offset ? 'No more incidents' : `No ${status} incidents`}>
                An incident opens when an alarm fires. Alarms that fire together on related services
                and hosts join it.
              </Empty>
            )
          }
        </Panel>
      </section>
    </div>
  );
}
