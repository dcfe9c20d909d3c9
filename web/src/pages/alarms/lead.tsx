// The top of an alarm's page: what fails, what changed before, and where to look next.
import type { AlarmDetail } from '../../api/alarms.ts';
import { causeText } from '../../lib/alarm_words.ts';
import { displayName } from '../../lib/entity.ts';
import { entityHref } from '../../state/entity_links.ts';
import { href } from '../../state/url.ts';

const BEFORE_MS = 1_800_000,
  AFTER_MS = 900_000,
  TABS = { errors: 'Exceptions', traces: 'Traces', logs: 'Logs' };

/** Begins well before the onset, so that a comparison has healthy requests. */
export const incidentRange = (d: AlarmDetail, firedMs: number): string =>
  `${Math.round(firedMs - (d.definition?.for_ms ?? 0) - BEFORE_MS)}..${Math.round(firedMs + AFTER_MS)}`;

export function Lead({
  d,
  lastSummary,
  firedMs,
}: {
  d: AlarmDetail;
  lastSummary: string | undefined;
  firedMs: number | null;
}) {
  const a = d.alarm,
    e = a.entity,
    t = firedMs == null ? undefined : incidentRange(d, firedMs);
  return (
    <>
      {a.summary && <p class="alarm-lead">{a.summary}</p>}
      {a.state !== 'ALARM' && lastSummary && (
        <p class="alarm-lead">
          <span class="faint">When it last fired:</span> {lastSummary}
        </p>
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
                  aria-label={`${word} for ${e.name}`}
                  class="ctl sm"
                  href={entityHref(e, { tab, t })}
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
