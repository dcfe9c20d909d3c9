// The alarms of one entity, and links to create more.
import { alarmsOfEntity } from '../api/alarms.ts';
import { listIndicators } from '../api/definitions.ts';
import { can } from '../api/session.ts';
import { causeText, lookOf } from '../lib/alarm_words.ts';
import type { EntityRef } from '../lib/entity.ts';
import { lasted } from '../lib/timespec.ts';
import { alarmValue } from '../state/alarm_units.ts';
import { useAsk, usePoll } from '../state/live.ts';
import { serverNow } from '../state/time.ts';
import { href } from '../state/url.ts';
import { Empty, Fault } from './empty.tsx';
import { StateBadge } from './state.tsx';
import { Waiting } from './waiting.tsx';

export const newAlarmHref = (e: EntityRef, indicator?: string): string =>
  href('/alarms/new', {
    type: e.type,
    entity: e.name,
    ns: e.namespace,
    ...(e.environment && { env: e.environment }),
    indicator,
    t: undefined,
  });

export default function EntityAlarms({ entity: e }: { entity: EntityRef }) {
  const key = [e.type, e.name, e.namespace, e.environment],
    l = usePoll((s) => alarmsOfEntity(e, s), 10_000, false, key).value,
    offered = (useAsk(listIndicators, []).value.data ?? []).filter(
      (i) => i.entity_type === e.type && !i.built_in,
    );
  return (
    <section class="panel oh" aria-labelledby="ea">
      <header>
        <h2 id="ea">Alarms</h2>
        {l.data && l.data.total > l.data.alarms.length && (
          <span class="sub">
            first {l.data.alarms.length} of {l.data.total}
          </span>
        )}
      </header>
      {l.error ? (
        <Fault l={l} what="the alarms" />
      ) : !l.data ? (
        <Waiting rows={3} what="the alarms" sinceMs={l.sinceMs} />
      ) : !l.data.total ? (
        <Empty icon="alarms" title={`No alarms for this ${e.type}`} />
      ) : (
        <ul class="feed">
          {l.data.alarms.map((a) => (
            <li key={a.id}>
              <a class="feed-a" href={href(`/alarms/${encodeURIComponent(a.id)}`)}>
                <StateBadge s={lookOf(a)} />
                <span class="two grow">
                  <span class="cut">{a.name}</span>
                  <span class="faint cut">{a.summary || causeText(a) || alarmValue(a)}</span>
                </span>
                <span class="faint small">{lasted(serverNow() - (a.pending ?? a).since_ms)}</span>
              </a>
            </li>
          ))}
        </ul>
      )}
      {can('alarms.write') && (
        <div class="note-row alarm-offers">
          <span class="faint small">New alarm on</span>
          {offered.map((i) => (
            <a key={i.key} class="ctl sm" href={newAlarmHref(e, i.key)}>
              {i.title}
            </a>
          ))}
          <a class="ctl sm" href={href('/alarms/new', { language: 'promql', t: undefined })}>
            A query
          </a>
        </div>
      )}
    </section>
  );
}
