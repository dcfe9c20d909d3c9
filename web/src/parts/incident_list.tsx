// Incidents as links, each with its likely cause.
import type { Incident } from '../api/insights.ts';
import { alarmCountText, incidentPath } from '../lib/incidents.ts';
import { clock, fullTime, lasted } from '../lib/timespec.ts';
import { serverNow } from '../state/time.ts';
import { href } from '../state/url.ts';
import { Sev } from './sev.tsx';
import { StateBadge } from './state.tsx';

export const IncidentBadge = ({ incident: { status } }: { incident: Incident }) => (
  <StateBadge s={status === 'open' ? 'alarm' : 'ok'} word={status.toUpperCase()} />
);

export const IncidentFacts = ({ incident }: { incident: Incident }) => (
  <span class="faint small" title={fullTime(incident.started_ms)}>
    {alarmCountText(incident)} · started {clock(incident.started_ms, serverNow())} ·{' '}
    {incident.resolved_ms ? 'lasted' : 'open for'}{' '}
    {lasted((incident.resolved_ms ?? serverNow()) - incident.started_ms)}
  </span>
);

export const IncidentLinks = ({ incidents }: { incidents: readonly Incident[] }) => (
  <ul class="feed incident-list">
    {incidents.map((incident) => (
      <li key={incident.id}>
        <a href={href(incidentPath(incident))}>
          <IncidentBadge incident={incident} />
          <Sev s={incident.severity} />
          <b>{incident.title}</b>
          <IncidentFacts incident={incident} />
          {incident.cause && <p class="dim">Likely cause: {incident.cause.summary}.</p>}
        </a>
      </li>
    ))}
  </ul>
);
