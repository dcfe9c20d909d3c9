// Leads the page of an entity that is failing, but whose alarm stays pending because another one reports the cause.
import { alarmsOfEntity } from '../../api/alarms.ts';
import { causeText } from '../../lib/alarm_words.ts';
import { Glyph } from '../../parts/state.tsx';
import { usePoll } from '../../state/live.ts';
import { href } from '../../state/url.ts';
import type { TabProps } from './tab.ts';

const REFRESH_MS = 10_000,
  /** Pending alarms are listed first among those that are OK. */
  PENDING = { state: 'OK', limit: 10 } as const;

export function CoveredAlarms({ entity }: TabProps) {
  const { data } = usePoll((s) => alarmsOfEntity(entity, s, PENDING), REFRESH_MS, true).value,
    covered = data?.alarms.filter((a) => a.covered_by) ?? [];
  if (!covered.length) return null;
  return (
    <section class="panel incident" aria-label="Covered alarms">
      <ul>
        {covered.map((a) => (
          <li key={a.id}>
            <Glyph s="alarm" />
            <b>{a.name}</b>
            <a class="link" href={href(`/alarms/${encodeURIComponent(a.covered_by!.id)}`)}>
              {causeText(a)}
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}
