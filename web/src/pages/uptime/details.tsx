// The drawer of a monitor: its history, the result at each location, and its heartbeat URL.
import type { ComponentProps } from 'preact';
import { useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import { can } from '../../api/session.ts';
import { deleteMonitor, saveMonitor, type LocationResult, type Monitor } from '../../api/uptime.ts';
import { inert } from '../../lib/logs/line.ts';
import { ago, clock, durationText } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Ask } from '../../parts/ask.tsx';
import { Copyable } from '../../parts/copyable.tsx';
import { later } from '../../parts/later.tsx';
import { Details, Facts, Section, Status } from '../../parts/registry.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import Slos from '../../parts/slos.tsx';
import { Strip } from '../../parts/strip.tsx';
import { serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { BASE, href, setParams } from '../../state/url.ts';
import { Results } from './results.tsx';
import {
  AUTH_NAMES,
  cronExample,
  draftOf,
  DOWN_ALARM,
  settingsOf,
  STATES,
  TYPE_NAMES,
} from '../../widgets/uptime_settings.ts';

export interface History {
  /** Empty without samples. */
  availability: string;
  strip: ComponentProps<typeof Strip>;
}

const ResponseTimes = later(() => import('./response_times.tsx')),
  MonitorCauses = later(() => import('./causes.tsx'));

export function MonitorDetails({
  monitor: m,
  history,
  onEdit,
  onChanged,
}: {
  monitor: Monitor;
  history: History | undefined;
  onEdit: () => void;
  onChanged: () => void;
}) {
  const [deleting, setDeleting] = useState(false),
    { status } = m,
    draft = draftOf(m),
    heartbeat = m.type === 'heartbeat';
  const toggle = (): void =>
    void saveMonitor({ ...settingsOf(draft), enabled: !m.enabled }, m.id).then(onChanged, (e) =>
      toast({ kind: 'error', text: 'The monitor could not be saved', detail: messageOf(e) }),
    );
  return (
    <Details title={m.name}>
      <div class="prow">
        <Status of={STATES[status.state]} />
        <span class="grow" />
        {can('monitors.write') && (
          <>
            <button type="button" class="ctl sm" onClick={onEdit}>
              Edit
            </button>
            <button type="button" class="ctl sm" onClick={toggle}>
              {m.enabled ? 'Pause' : 'Resume'}
            </button>
            <button type="button" class="ctl sm" onClick={() => setDeleting(true)}>
              Delete
            </button>
          </>
        )}
      </div>
      {status.state === 'down' && <MonitorCauses key={m.id} monitor={m.name} />}
      <ResourceSource
        kind="uptime_monitor"
        name={m.id}
        version={JSON.stringify(settingsOf(draft))}
      />
      {history && <Strip {...history.strip} />}
      <Facts
        of={{
          Reason: status.reason,
          Availability: history?.availability,
          Type: TYPE_NAMES[m.type],
          Target: m.target,
          Keyword: m.keyword,
          'Accepted statuses': draft.statuses,
          Authentication: draft.auth !== 'none' && AUTH_NAMES[draft.auth],
          Headers: Object.keys(m.headers ?? {}).join(', '),
          'TLS verification': m.verify_tls === false && 'Disabled',
          'Minimum validity': m.certificate_days && plural(m.certificate_days, 'day'),
          [heartbeat ? 'Period' : 'Interval']: !m.schedule && durationText(m.interval_ms),
          Schedule: m.schedule && `${m.schedule} (${m.time_zone})`,
          'Expected run': status.due_ms && clock(status.due_ms, serverNow()),
          Timeout: m.timeout_ms && durationText(m.timeout_ms),
          Retries: !heartbeat && String(draft.retries),
          'Grace period': m.grace_ms && durationText(m.grace_ms),
          'Last ping':
            heartbeat && (status.last_ping_ms ? ago(status.last_ping_ms, serverNow()) : 'Never'),
        }}
      />
      <p class="small dim">
        The built-in alarm{' '}
        <a class="link" href={href('/alarms', { q: DOWN_ALARM })}>
          {DOWN_ALARM}
        </a>{' '}
        covers this monitor. It is sent according to your{' '}
        <a class="link" href={href('/alarms/notifications')}>
          receivers and routes
        </a>
        .
      </p>
      {heartbeat && <HeartbeatUrl monitor={m} />}
      <Slos target={{ monitor: m.name }} />
      {status.locations.length > 0 && (
        <Section title="Locations">
          <ul class="results">
            {status.locations.map((result) => (
              <Location key={result.name} {...result} />
            ))}
          </ul>
        </Section>
      )}
      {!heartbeat && (
        <Section title="Response time">
          <ResponseTimes monitor={m.name} />
        </Section>
      )}
      <Results id={m.id} />
      {deleting && (
        <Ask
          title="Delete this monitor?"
          verb="Delete monitor"
          danger
          onClose={() => setDeleting(false)}
          run={async () => {
            await deleteMonitor(m.id);
            toast({ kind: 'ok', text: `Deleted ${inert(m.name)}` });
            setParams({ sel: undefined }, true);
            onChanged();
          }}
        >
          <p class="dim break">
            {heartbeat ? 'The heartbeat URL of' : 'The check'} {inert(m.name)} stops working. Its
            metrics and results are kept until their retention ends.
          </p>
        </Ask>
      )}
    </Details>
  );
}

function Location(r: LocationResult) {
  const expiry = r.certificate_expiry_ms,
    days = expiry ? Math.floor((expiry - serverNow()) / 86_400_000) : r.certificate_days,
    notes = [
      inert(r.reason),
      days !== undefined &&
        (days < 0 ? 'Certificate expired' : `Certificate expires in ${plural(days, 'day')}`),
    ].filter(Boolean);
  return (
    <li>
      <b class="cut grow">{inert(r.name)}</b>
      {r.duration_ms !== undefined && !r.reason && fmt(r.duration_ms, 'milliseconds')}
      {r.checked_ms !== undefined && <span class="faint">{ago(r.checked_ms, serverNow())}</span>}
      <Status of={STATES[r.state]} />
      {notes.length > 0 && <p>{notes.join(' · ')}</p>}
    </li>
  );
}

function HeartbeatUrl({ monitor: m }: { monitor: Monitor }) {
  const url = location.origin + BASE + m.status.ping_path;
  return (
    <Section title="Heartbeat URL">
      {m.status.ping_path ? (
        <div class="step install">
          <span class="small dim">
            Request it when the job ends. It needs no key: keep it secret.
          </span>
          <Copyable what="Heartbeat URL" text={url} />
          <span class="small dim">In a crontab, with the job’s exit code:</span>
          <Copyable what="Crontab line" text={cronExample(url, m.interval_ms, m.schedule)} />
          <span class="small faint">
            Append /start when the job begins, or /fail to report a failure.
          </span>
        </div>
      ) : (
        <p class="small dim">Only editors and admins can see the URL.</p>
      )}
    </Section>
  );
}
