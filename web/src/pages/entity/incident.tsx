// Leads the page while an alarm fires: what is wrong, and what changed shortly before.
import type { AlarmList } from '../../api/alarms.ts';
import { fullTime, lasted } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { ChangeSentences } from '../../parts/changes.tsx';
import { Glyph } from '../../parts/state.tsx';
import { serverNow } from '../../state/time.ts';
import { href } from '../../state/url.ts';
import { tabHref, type TabProps } from './tab.ts';

const LOOKBACK_MS = 3_600_000;

export function Incident({ entity, firing }: TabProps & { firing: AlarmList }) {
  const fromMs = Math.min(...firing.alarms.map((a) => a.since_ms)) - LOOKBACK_MS,
    more = firing.total - firing.alarms.length;
  return (
    <section class="panel incident" aria-label="Firing alarms and recent changes">
      <ul>
        {firing.alarms.map((a) => (
          <li key={a.id}>
            <Glyph s="alarm" />
            <b>{a.summary || a.name}</b>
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
        <ChangeSentences entity={entity} period={{ fromMs, toMs: serverNow() }} />
      </p>
    </section>
  );
}
