// Alarms as Home needs them: how many in which state, and what changed last.
import type { Alarm, AlarmList } from '../../api/alarms.ts';
import type { Incident } from '../../api/insights.ts';
import { forText, shortOf, WORD } from '../../lib/alarm_words.ts';
import { alarmCountText, incidentPath } from '../../lib/incidents.ts';
import { lasted } from '../../lib/timespec.ts';
import { alarmValue, wantAlarmUnits } from '../../state/alarm_units.ts';
import { filtersSaid, listKeptAlarms } from '../../state/filter.ts';
import { useOpenIncidents } from '../../state/incidents.ts';
import { usePoll, type Loaded } from '../../state/live.ts';
import { chips } from '../../state/url.ts';
import type { Notice } from './noticed.ts';

const EVERY_MS = 5000,
  ASKED = 50,
  NEW_MS = 86_400_000,
  FIRING_WEIGHT = 120,
  MOST = 5;
export const useBell = (): Loaded<AlarmList> =>
  usePoll(
    (s): Promise<AlarmList> => {
      wantAlarmUnits();
      return listKeptAlarms({ limit: ASKED }, s);
    },
    EVERY_MS,
    false,
    [filtersSaid()],
  ).value;

/** With filters in the search bar, only the incidents of matching alarms. */
export function useIncidents(list: AlarmList | null): readonly Incident[] {
  const incidents = useOpenIncidents(list?.counts.ALARM ?? 0),
    matching = new Set(list?.alarms.map((a) => a.id));
  return chips.value.length
    ? incidents.filter((i) => i.firing_alarm_ids.some((id) => matching.has(id)))
    : incidents;
}

/** One notice per incident, and one per alarm outside them. Pure. */
export function bellNotices(
  list: readonly Alarm[],
  nowMs: number,
  incidents: readonly Incident[],
): Notice[] {
  const grouped = new Set(incidents.flatMap((incident) => incident.firing_alarm_ids));
  return [
    ...incidents.map((incident): Notice => ({
      icon: 'alarms',
      tone: 'c-alarm',
      text: `Incident: ${incident.title}`,
      detail: alarmCountText(incident),
      when: lasted(nowMs - incident.started_ms),
      weight: FIRING_WEIGHT,
      to: incidentPath(incident),
    })),
    ...alarmNotices(
      list.filter((a) => !grouped.has(a.id)),
      nowMs,
    ),
  ].slice(0, MOST);
}

/** Newest changes as notices: what is in ALARM, and what changed in the last day. Pure. */
function alarmNotices(list: readonly Alarm[], nowMs: number): Notice[] {
  return [...list]
    .filter(
      (a) =>
        a.state === 'ALARM' || (nowMs - a.since_ms < NEW_MS && a.since_ms - a.created_ms > 1000),
    )
    .sort(
      (a, b) =>
        Number(b.state === 'ALARM') - Number(a.state === 'ALARM') || b.since_ms - a.since_ms,
    )
    .map((a): Notice => {
      const s = shortOf(a.state);
      return {
        icon: 'alarms',
        tone: s === 'alarm' ? 'c-alarm' : s === 'undet' ? 'c-undet' : '',
        text: `${a.name}: ${WORD[a.state]}`,
        detail:
          a.summary ||
          [forText(a.labels), a.value == null ? '' : alarmValue(a)].filter(Boolean).join(', ') ||
          WORD[a.state],
        when: lasted(nowMs - a.since_ms),
        weight: s === 'alarm' ? FIRING_WEIGHT : s === 'undet' ? 45 : 30,
        to: `/alarms/${encodeURIComponent(a.id)}`,
      };
    });
}
