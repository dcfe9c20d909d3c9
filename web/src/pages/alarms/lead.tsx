// The top of an alarm's page: what fails, its likely cause, and where to look next. `fired=` selects an earlier firing.
import type { Alarm, AlarmDetail, HistoryEntry } from '../../api/alarms.ts';
import { getAlarmInsights } from '../../api/insights.ts';
import { causeText } from '../../lib/alarm_words.ts';
import { displayName } from '../../lib/entity.ts';
import { unitOfLabels } from '../../lib/hosts.ts';
import { clock } from '../../lib/timespec.ts';
import { AlarmCauses, ANALYSIS_REFRESH_MS } from '../../parts/alarm_causes.tsx';
import { keep } from '../../parts/alarms_head.tsx';
import { entityHref } from '../../state/entity_links.ts';
import { usePoll } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { href, param, place } from '../../state/url.ts';

const BEFORE_MS = 1_800_000,
  AFTER_MS = 900_000,
  // A pending alarm counts as its newest firing.
  LATEST = { firings: 2, refreshMs: ANALYSIS_REFRESH_MS },
  EARLIER = { firings: 200, refreshMs: 60_000 },
  TABS = { errors: 'Exceptions', traces: 'Traces', logs: 'Logs' };

/** Begins well before the onset, so that a comparison has healthy requests. */
export const incidentRange = (d: AlarmDetail, firedMs: number): string =>
  `${Math.round(firedMs - (d.definition?.for_ms ?? 0) - BEFORE_MS)}..${Math.round(firedMs + AFTER_MS)}`;

function Analysis(p: { alarm: Alarm; firedMs: number; isEarlier: boolean }) {
  const { firings, refreshMs } = p.isEarlier ? EARLIER : LATEST,
    l = usePoll((signal) => getAlarmInsights(p.alarm.id, firings, signal), refreshMs, true).value;
  return <AlarmCauses {...p} insights={l.data} error={l.error} />;
}

export function Lead({
  d,
  history,
  lastFiredMs,
}: {
  d: AlarmDetail;
  history: readonly HistoryEntry[];
  lastFiredMs: number | null;
}) {
  const a = d.alarm,
    e = a.entity,
    unit = e?.type === 'host' ? unitOfLabels(a.labels) : '',
    firedMs = Number(param('fired')) || lastFiredMs,
    isEarlier = lastFiredMs !== null && firedMs !== lastFiredMs,
    summary = history.find((entry) => entry.at_ms === firedMs && entry.summary)?.summary,
    t = firedMs == null ? undefined : incidentRange(d, firedMs);
  return (
    <>
      {isEarlier ? (
        <p class="alarm-lead">
          <span class="faint">When it fired at {clock(firedMs!, serverNow(), true)}:</span>{' '}
          {summary}{' '}
          <a class="link small" href={href(place.value.path, keep())}>
            Show the latest firing
          </a>
        </p>
      ) : (
        a.summary && <p class="alarm-lead">{a.summary}</p>
      )}
      {!isEarlier && a.state !== 'ALARM' && summary && (
        <p class="alarm-lead">
          <span class="faint">When it last fired:</span> {summary}
        </p>
      )}
      {firedMs !== null && (
        <Analysis key={firedMs} alarm={a} firedMs={firedMs} isEarlier={isEarlier} />
      )}
      {a.covered_by && (
        <p class="dnote">
          <span>
            <a class="link" href={href(`/alarms/${encodeURIComponent(a.covered_by.id)}`)}>
              {causeText(a)}
            </a>
            . It stays pending and sends no notification while that alarm fires.
          </span>
        </p>
      )}
      {e && (
        <nav class="alarm-offers" aria-label="Investigate">
          {(a.entities ?? [e]).map((x) => (
            <a key={x.type} class="ctl sm" href={entityHref(x, { t })}>
              <span class="cut">{displayName(x)}</span>
            </a>
          ))}
          {Object.entries(TABS).map(
            ([tab, word]) =>
              (e.type === 'service' || tab === 'logs') && (
                <a
                  key={tab}
                  aria-label={`${word} for ${unit || e.name}`}
                  class="ctl sm"
                  href={entityHref(e, { tab, t, unit })}
                >
                  {word}
                </a>
              ),
          )}
        </nav>
      )}
    </>
  );
}
