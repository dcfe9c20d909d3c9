// Schedules: PxL scripts that run once per time window. `/schedules/new` and `/schedules/<id>` are the form.
import { useState } from 'preact/hooks';
import { listSchedules, type Schedule } from '../../api/schedules.ts';
import { can } from '../../api/session.ts';
import { inert } from '../../lib/logs/line.ts';
import { ago, durationText } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { isFound, List, Missing, Search, type Column } from '../../parts/registry.tsx';
import { usePoll } from '../../state/live.ts';
import { refreshMs, serverNow } from '../../state/time.ts';
import { href, param, place } from '../../state/url.ts';
import { mayRunScripts, SignInPrompt } from '../../widgets/sign_in.tsx';
import { Destinations } from './destinations.tsx';
import { lagText, ScheduleDetails } from './details.tsx';
import { FormPage } from './form.tsx';
import { stateOf } from '../../widgets/schedule_settings.ts';

const COLUMNS: readonly Column<Schedule>[] = [
  { title: 'Interval', class: 'num', cell: (s) => durationText(s.interval_ms) },
  {
    title: 'Last run',
    class: 'num',
    cell: ({ status: { runs } }) => runs[0] && ago(runs[0].ran_ms, serverNow()),
  },
  { title: 'Lag', class: 'num c-warn', cell: lagText },
  { title: 'Destination', cell: (s) => inert(s.destination) || 'Belfry' },
  { title: 'Alarm', cell: (s) => (s.alarm ? 'On rows' : '') },
  { title: 'Message', class: 'rest dim', cell: (s) => inert(s.status.runs[0]?.message ?? '') },
];

export default function SchedulesPage() {
  const id = place.value.path.split('/')[2],
    key = `${id} ${param('tenant')}`;
  if (mayRunScripts()) return id ? <FormPage key={key} id={id} /> : <Overview key={key} />;
  return (
    <div class="page">
      <div class="head">
        <h1>Schedules</h1>
      </div>
      <section class="panel">
        <SignInPrompt />
      </section>
    </div>
  );
}

function Overview() {
  const [turn, setTurn] = useState(0),
    l = usePoll(listSchedules, Math.max(2000, refreshMs.value), false, [turn]).value,
    schedules = l.data ?? [],
    selected = schedules.find((s) => s.id === param('sel')),
    failing = schedules.filter((s) => stateOf(s)[0] === 'alarm').length;
  const add = can('pxl.write') && (
    <a class="ctl sm primary" href={href('/schedules/new')}>
      <Ico n="add" s />
      New schedule
    </a>
  );
  return (
    <div class="page dash">
      <div class="dash-main">
        <div class="head">
          <h1>Schedules</h1>
          <span class="sub" role="status">
            {schedules.length > 0 && plural(schedules.length, 'schedule')}
            {failing > 0 && `, ${failing} failing`}
          </span>
          <span class="grow" />
          {schedules.length > 0 && (
            <>
              <Search label="Name or destination" />
              {add}
            </>
          )}
        </div>
        <section class="panel oh" aria-label="Schedules">
          <Panel l={l} what="the schedules">
            {() =>
              schedules.length ? (
                <List
                  noun="Schedule"
                  rows={schedules.filter((s) => isFound(s.name, s.destination))}
                  stateOf={stateOf}
                  columns={COLUMNS}
                />
              ) : (
                <Empty icon="clock" title="No schedules yet" actions={add}>
                  A schedule runs a PxL script once per time window, to keep its results as metrics
                  and spans, to export them by OTLP, or to raise an alarm.
                </Empty>
              )
            }
          </Panel>
        </section>
        <Destinations />
      </div>
      {selected ? (
        <ScheduleDetails
          key={selected.id}
          schedule={selected}
          onChanged={() => setTurn(turn + 1)}
        />
      ) : (
        l.data && param('sel') && <Missing noun="schedule" />
      )}
    </div>
  );
}
