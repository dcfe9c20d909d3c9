// Leads the page while an alarm fires: what is wrong, and what changed shortly before.
import type { AlarmList } from '../../api/alarms.ts';
import type { ChangeEvent } from '../../api/events.ts';
import { fullTime, lasted } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { ChangeSentences } from '../../parts/changes.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useEvents } from '../../state/markers.tsx';
import { serverNow } from '../../state/time.ts';
import { href } from '../../state/url.ts';
import { tabHref, type TabProps } from './tab.ts';

const LOOKBACK_MS = 3_600_000,
  REFRESH_MS = 15_000;

/** A summary can end with the changes. They are shown once below all alarms, with links and in local time. */
const beforeChanges = (summary: string, changes: readonly ChangeEvent[]): string =>
  changes.reduce((text, { title }) => {
    const at = text.indexOf(`. ${title}`);
    return at < 0 ? text : text.slice(0, at + 1);
  }, summary);

export function Incident({ entity, firing }: TabProps & { firing: AlarmList }) {
  const fromMs = Math.min(...firing.alarms.map((a) => a.since_ms)) - LOOKBACK_MS,
    period = { fromMs, toMs: Math.ceil(serverNow() / REFRESH_MS) * REFRESH_MS },
    events = useEvents(entity, period).data?.changes ?? [],
    more = firing.total - firing.alarms.length;
  return (
    <section class="panel incident" aria-label="Firing alarms and recent changes">
      <ul>
        {firing.alarms.map((a) => (
          <li key={a.id}>
            <Glyph s="alarm" />
            <b>{beforeChanges(a.summary || a.name, events)}</b>
            <span class="faint small" title={fullTime(a.since_ms)}>
              firing for {lasted(serverNow() - a.since_ms)}
            </span>
            <a class="link small" href={href(`/alarms/${encodeURIComponent(a.id)}`)}>
              Open alarm
            </a>
          </li>
        ))}
        {more > 0 && (
          <li>
            <a class="link" href={tabHref('alarms')}>
              {plural(more, 'more alarm')}
            </a>
          </li>
        )}
      </ul>
      <p>
        <ChangeSentences entity={entity} period={period} />
      </p>
    </section>
  );
}
