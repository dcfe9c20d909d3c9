// The stored analysis of one firing of an alarm, or why there is none.
import type { Alarm } from '../api/alarms.ts';
import { getAlarmInsights, type AlarmInsights } from '../api/insights.ts';
import { analysisOfFiring } from '../lib/causes.ts';
import { incidentPath } from '../lib/incidents.ts';
import { plural } from '../lib/units.ts';
import { whatChangedHref } from '../state/cause_links.ts';
import { usePoll } from '../state/live.ts';
import { href } from '../state/url.ts';
import { Causes, CausesPanel } from './causes.tsx';

export const ANALYSIS_REFRESH_MS = 5000;
const AROUND_FIRING_MS = 300_000,
  NOT_STORED = 'No analysis is stored for this firing.';

function statusText({ status, error }: AlarmInsights): string {
  if (status === 'queued') return 'The analysis is pending. Its result will appear here.';
  if (status === 'failed') return `The analysis failed: ${error}`;
  if (status === 'disabled') return 'Automatic analysis is disabled by insights.analyze_alarms.';
  return NOT_STORED;
}

export function AlarmCauses({
  alarm,
  firedMs,
  isEarlier,
  insights,
  error,
}: {
  alarm: Alarm;
  firedMs: number;
  /** The status and the incident describe only the latest firing. */
  isEarlier?: boolean;
  insights: AlarmInsights | null;
  /** Why `insights` could not be loaded. */
  error: string;
}) {
  const analysis = analysisOfFiring(insights?.analyses ?? [], firedMs, alarm.source === 'outside'),
    incident = !isEarlier && insights?.incident,
    actions = incident && (
      <a class="link" href={href(incidentPath(incident))}>
        {incident.alarms_total > 1
          ? `Incident with ${plural(incident.alarms_total, 'alarm')}`
          : 'Incident timeline'}
      </a>
    );
  if (analysis)
    return <Causes report={analysis.report} likely={analysis.cause} actions={actions} />;
  const period = { fromMs: firedMs - AROUND_FIRING_MS, toMs: firedMs + AROUND_FIRING_MS };
  return (
    <CausesPanel title="Root-cause analysis" actions={actions}>
      <p aria-live="polite">
        {insights && (isEarlier ? NOT_STORED : statusText(insights))}
        {!insights && (error ? `Could not load the analysis: ${error}` : 'Loading…')}{' '}
        <a class="link" href={whatChangedHref(period, alarm.entity ?? null)}>
          Analyze now
        </a>
      </p>
    </CausesPanel>
  );
}

/** Shows the analysis of the first alarm that has a likely cause, or else of the first alarm. */
export function FiringCauses({ alarms }: { alarms: readonly Alarm[] }) {
  const { data, error } = usePoll(
      (signal) =>
        Promise.all(
          alarms.map(async (alarm) => ({
            alarm,
            insights: await getAlarmInsights(alarm.id, 1, signal),
          })),
        ),
      ANALYSIS_REFRESH_MS,
      true,
      [alarms.map((a) => a.id).join()],
    ).value,
    shown = data?.find((x) => analysisOfFiring(x.insights.analyses, x.alarm.since_ms)?.cause) ??
      data?.[0] ?? { alarm: alarms[0]!, insights: null };
  return <AlarmCauses {...shown} firedMs={shown.alarm.since_ms} error={error} />;
}
