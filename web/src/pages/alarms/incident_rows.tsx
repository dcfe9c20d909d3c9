// An incident in the alarm list, above its firing alarms.
import { useMemo, useState } from 'preact/hooks';
import type { Incident } from '../../api/insights.ts';
import type { ListRow } from '../../lib/alarm_words.ts';
import { alarmCountText, incidentPath, nestIncidents } from '../../lib/incidents.ts';
import { lasted } from '../../lib/timespec.ts';
import { Ico } from '../../parts/icon.tsx';
import { Glyph, StateBadge } from '../../parts/state.tsx';
import { useOpenIncidents } from '../../state/incidents.ts';
import { serverNow } from '../../state/time.ts';
import { href, param } from '../../state/url.ts';

/** Larger incidents start collapsed, so that a storm does not hide the other alarms. */
const EXPANDED_ALARMS_MAX = 5;

export function useIncidentRows(flat: readonly ListRow[], firingCount: number, chosenId: string) {
  const incidents = useOpenIncidents(firingCount),
    searching = !!param('q'),
    [toggled, setToggled] = useState(new Map<string, boolean>());
  const rows = useMemo(
    () =>
      nestIncidents(
        flat,
        incidents,
        ({ id }, alarms) =>
          toggled.get(id) ??
          (searching ||
            alarms.length <= EXPANDED_ALARMS_MAX ||
            alarms.some((a) => a.id === chosenId)),
      ),
    [flat, incidents, toggled, searching, chosenId],
  );
  return {
    rows,
    onToggle: (id: string, expanded: boolean) => setToggled(new Map(toggled).set(id, expanded)),
  };
}

interface Props {
  incident: Incident;
  expanded: boolean;
  onToggle: (id: string, expanded: boolean) => void;
}

const Toggle = ({ incident, expanded, onToggle }: Props) => (
  <button
    type="button"
    class="ctl sm ghost"
    aria-expanded={expanded}
    onClick={() => onToggle(incident.id, !expanded)}
  >
    <Ico n={expanded ? 'down' : 'right'} s />
    {alarmCountText(incident)}
  </button>
);

const causeLine = ({ cause }: Incident): string => (cause ? `Likely cause: ${cause.summary}` : '');

export const IncidentRow = (p: Props & { index: number }) => (
  <div class="arow agrp incident-row" role="row" aria-rowindex={p.index} tabIndex={-1}>
    <span role="cell">
      <Glyph s="alarm" />
      <a class="cut hov grow" href={href(incidentPath(p.incident))} title={causeLine(p.incident)}>
        <b>Incident: {p.incident.title}</b> {causeLine(p.incident)}
      </a>
      <Toggle {...p} />
    </span>
  </div>
);

export const IncidentCard = (p: Props) => (
  <div role="listitem" class="acard incident-card">
    <div class="prow">
      <StateBadge s="alarm" word="INCIDENT" />
      <Toggle {...p} />
      <span class="grow" />
      <span class="faint small">{lasted(serverNow() - p.incident.started_ms)}</span>
    </div>
    <a href={href(incidentPath(p.incident))}>
      <b class="cut blk">{p.incident.title}</b>
      <p class="dim small">{causeLine(p.incident)}</p>
    </a>
  </div>
);
