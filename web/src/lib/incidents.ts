// Incidents in the alarm list. Pure.
import type { Alarm, Incident } from '../api/types.ts';
import type { ListRow } from './alarm_words.ts';
import { plural, whole } from './units.ts';

export type IncidentListRow =
  ListRow | { incident: Incident; expanded: boolean } | { alarm: Alarm; nested: true };

export const incidentPath = (incident: Incident): string =>
  `/incidents/${encodeURIComponent(incident.id)}`;

/** "3 alarms", "2 of 3 alarms firing". */
export const alarmCountText = ({ alarms_firing: firing, alarms_total: total }: Incident): string =>
  firing && firing < total
    ? `${whole(firing)} of ${plural(total, 'alarm')} firing`
    : plural(total, 'alarm');

/** Gathers the firing alarms of each incident below one row, at the position of its first alarm. */
export function nestIncidents(
  rows: readonly ListRow[],
  incidents: readonly Incident[],
  isExpanded: (incident: Incident, alarms: readonly Alarm[]) => boolean,
): IncidentListRow[] {
  const byAlarm = new Map(
    incidents.flatMap((incident) => {
      const group = { incident, alarms: [] as Alarm[] };
      return incident.firing_alarm_ids.map((id) => [id, group] as const);
    }),
  );
  // The two lists are loaded separately, so an incident can still name an alarm that has resolved.
  const groupOf = (alarm: Alarm) => (alarm.state === 'ALARM' ? byAlarm.get(alarm.id) : undefined);
  for (const row of rows) if ('alarm' in row) groupOf(row.alarm)?.alarms.push(row.alarm);
  return rows.flatMap((row): IncidentListRow[] => {
    if (!('alarm' in row)) return [row];
    const group = groupOf(row.alarm);
    if (!group) return [row];
    const { incident, alarms } = group;
    if (alarms[0] !== row.alarm) return [];
    const expanded = isExpanded(incident, alarms);
    return [
      { incident, expanded },
      ...(expanded ? alarms.map((alarm) => ({ alarm, nested: true as const })) : []),
    ];
  });
}
