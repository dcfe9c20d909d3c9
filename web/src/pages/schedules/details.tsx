// The drawer of a schedule: its settings and its run history.
import { useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import {
  deleteSchedule,
  saveSchedule,
  type Schedule,
  type ScheduleRun,
} from '../../api/schedules.ts';
import { can } from '../../api/session.ts';
import { inert } from '../../lib/logs/line.ts';
import { clock, durationText, fullTime, lasted } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Ask } from '../../parts/ask.tsx';
import { Details, Facts, Section, Status } from '../../parts/registry.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { refreshMs, serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { href, setParams } from '../../state/url.ts';
import {
  dueMs,
  isRestricted,
  lagMs,
  OUTCOMES,
  ROWS_ALARM,
  stateOf,
} from '../../widgets/schedule_settings.ts';

/** A lag within the age of the list is not a lag of the schedule. */
export function lagText(s: Schedule): string {
  const ms = lagMs(s, serverNow());
  return ms > 2 * Math.max(2000, refreshMs.value) ? lasted(ms) : '';
}

export function ScheduleDetails({
  schedule,
  onChanged,
}: {
  schedule: Schedule;
  onChanged: () => void;
}) {
  const [deleting, setDeleting] = useState(false),
    { id, status, ...s } = schedule;
  const toggle = (): void =>
    void saveSchedule({ ...s, enabled: !s.enabled }, id).then(onChanged, (e) =>
      toast({
        kind: 'error',
        text: 'The schedule could not be saved',
        detail: inert(messageOf(e)),
      }),
    );
  return (
    <Details title={s.name}>
      <div class="prow">
        <Status of={stateOf(schedule)} />
        <span class="grow" />
        {can('pxl.write') && (
          <>
            {!isRestricted(s) && (
              <>
                <a class="ctl sm" href={href(`/schedules/${encodeURIComponent(id)}`)}>
                  Edit
                </a>
                <button type="button" class="ctl sm" onClick={toggle}>
                  {s.enabled ? 'Pause' : 'Resume'}
                </button>
              </>
            )}
            <button type="button" class="ctl sm" onClick={() => setDeleting(true)}>
              Delete
            </button>
          </>
        )}
      </div>
      <ResourceSource kind="pxl_schedule" name={id} version={s.enabled} />
      <Facts
        of={{
          Interval: durationText(s.interval_ms),
          Delay: durationText(s.delay_ms),
          Lag: lagText(schedule),
          'Next run': s.enabled && !lagText(schedule) && clock(dueMs(schedule), serverNow(), true),
          Destination: s.destination || 'Belfry',
          'Runs as': status.author,
          Script: isRestricted(s) && 'Hidden: viewing it requires the pxl-export permission',
        }}
      />
      {s.alarm && (
        <p class="small dim">
          The built-in alarm{' '}
          <a class="link" href={href('/alarms', { q: ROWS_ALARM })}>
            {ROWS_ALARM}
          </a>{' '}
          fires when the script displays rows.
        </p>
      )}
      {!isRestricted(s) && (
        <details class="more-opts">
          <summary class="small">Script</summary>
          <pre class="mono">{inert(s.script)}</pre>
        </details>
      )}
      <Section title="Run history">
        <ul class="results">
          {status.runs.map((run) => (
            <Run key={run.from_ms} {...run} />
          ))}
        </ul>
        {!status.runs.length && <p class="small dim">No window has run yet.</p>}
      </Section>
      {deleting && (
        <Ask
          title="Delete this schedule?"
          verb="Delete schedule"
          danger
          onClose={() => setDeleting(false)}
          run={async () => {
            await deleteSchedule(id);
            toast({ kind: 'ok', text: `Deleted ${inert(s.name)}` });
            setParams({ sel: undefined }, true);
            onChanged();
          }}
        >
          <p class="dim break">
            The script and run history of {inert(s.name)} are deleted. Exported data is kept.
          </p>
        </Ask>
      )}
    </Details>
  );
}

function Run(run: ScheduleRun) {
  const counts = [
    run.rows > 0 && `${plural(run.rows, 'row')} displayed`,
    run.exported > 0 && `${whole(run.exported)} exported`,
    run.rejected > 0 && `${whole(run.rejected)} rejected`,
    run.attempts > 1 && plural(run.attempts, 'attempt'),
    inert(run.message),
  ].filter(Boolean);
  return (
    <li>
      <span class="cut grow" title={`Ran at ${fullTime(run.ran_ms)}`}>
        {clock(run.from_ms, serverNow(), true)} – {clock(run.to_ms, run.from_ms, true)}
      </span>
      <span class="faint">{fmt(run.duration_ms, 'milliseconds')}</span>
      <Status of={OUTCOMES[run.outcome]} />
      {counts.length > 0 && <p>{counts.join(' · ')}</p>}
    </li>
  );
}
