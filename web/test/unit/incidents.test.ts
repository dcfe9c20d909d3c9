// Incidents in the alarm list, and the analysis that belongs to a firing.
import { test } from 'node:test';
import assert from 'node:assert/strict';
import type { Alarm, AlarmAnalysis, Incident } from '../../src/api/types.ts';
import { listRows } from '../../src/lib/alarm_words.ts';
import { analysisOfFiring } from '../../src/lib/causes.ts';
import { nestIncidents } from '../../src/lib/incidents.ts';

test('an incident gathers its firing alarms and is hidden if none is listed', () => {
  const alarms = [...'abcd'].map((id) => ({ id, state: id === 'd' ? 'OK' : 'ALARM' }) as Alarm),
    incidents = [
      { id: 'I', firing_alarm_ids: ['c', 'a', 'd'] },
      { id: 'J', firing_alarm_ids: ['x'] },
    ] as Incident[],
    shown = (expanded: boolean): string =>
      nestIncidents(listRows(alarms, 'state', null), incidents, () => expanded)
        .map((row) => ('head' in row ? row.head : 'alarm' in row ? row.alarm.id : row.incident.id))
        .join(' ');
  assert.equal(shown(true), 'FIRING I a c b OK d');
  assert.equal(shown(false), 'FIRING I b OK d');
});

test('a firing never shows the cause of another firing', () => {
  const analyses = [
    { fired_ms: 20, at_ms: 35 },
    { fired_ms: 10, at_ms: 15 },
  ] as AlarmAnalysis[];
  assert.equal(analysisOfFiring(analyses, 30), undefined);
  assert.equal(analysisOfFiring(analyses, 20), analyses[0]);
  assert.equal(analysisOfFiring(analyses, 10), analyses[1]);
  assert.equal(analysisOfFiring(analyses, 12, true), analyses[1]);
});
