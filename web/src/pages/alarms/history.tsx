// What happened to an alarm, newest first, and who was told of it.
import type { HistoryEntry, Told } from '../../api/alarms.ts';
import { shortOf, WORD } from '../../lib/alarm_words.ts';
import { clock, fullTime } from '../../lib/timespec.ts';
import { keep } from '../../parts/alarms_head.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Glyph } from '../../parts/state.tsx';
import type { Loaded } from '../../state/live.ts';
import { now } from '../../state/time.ts';
import { href, place } from '../../state/url.ts';

const TITLE: Record<string, string> = {
  created: 'Created',
  joined: 'Series added',
  changed: 'Updated',
  deleted: 'Deleted',
  acknowledged: 'Acknowledged',
  unacknowledged: 'Acknowledgment removed',
  muted: 'Muted',
};
const told = (list: readonly Told[]): string => {
  const by = (s: Told['status']): string =>
    list
      .filter((n) => n.status === s)
      .map((n) => n.method)
      .join(', ');
  return [
    by('sent') && `sent to ${by('sent')}`,
    by('failed') && `failed for ${by('failed')}`,
    by('pending') && `pending for ${by('pending')}`,
    by('silenced') && 'silenced',
  ]
    .filter(Boolean)
    .join('; ');
};

export const History = ({
  l,
  onMore,
  full,
}: {
  l: Loaded<{ entries: HistoryEntry[] }>;
  onMore: () => void;
  full: boolean;
}) => (
  <section class="panel oh" aria-labelledby="hi">
    <header>
      <h2 id="hi">History</h2>
      <span class="r">
        {l.data && !full && (
          <button type="button" class="ctl sm ghost" onClick={onMore}>
            Older
          </button>
        )}
      </span>
    </header>
    <Panel l={l} what="the history">
      {({ entries }) =>
        entries.length === 0 ? (
          <Empty icon="clock" title="No state changes yet" />
        ) : (
          <ul class="feed hist">
            {entries.map((e) => {
              const moved = e.new && (e.kind === 'transition' || e.old !== e.new),
                failed = e.notified.some((n) => n.status === 'failed');
              return (
                <li
                  key={e.number}
                  title={[
                    fullTime(e.at_ms),
                    e.reason,
                    ...e.notified.map(
                      (n) =>
                        `${n.method} (${n.type}): ${n.status}${n.detail ? ', ' + n.detail : ''}`,
                    ),
                  ]
                    .filter(Boolean)
                    .join('\n')}
                >
                  {moved ? (
                    <Glyph s={shortOf(e.new)} />
                  ) : (
                    <Ico
                      n={
                        e.kind === 'deleted'
                          ? 'trash'
                          : /ack/.test(e.kind + e.reason)
                            ? 'check'
                            : 'clock'
                      }
                      s
                    />
                  )}
                  <span class="two">
                    <span>
                      <b>{moved ? WORD[e.new!] : (TITLE[e.kind] ?? e.kind)}</b>
                      {e.by && <span class="faint"> by {e.by}</span>}
                    </span>
                    <span class={failed ? 'c-warn' : 'faint'}>
                      {[told(e.notified), e.summary ?? e.reason].filter(Boolean).join(' · ')}
                    </span>
                  </span>
                  {moved && e.new === 'ALARM' && (
                    <a
                      class="link"
                      href={href(place.value.path, { ...keep(), fired: String(e.at_ms) })}
                      onClick={(click) => click.currentTarget.closest('aside')?.scrollTo(0, 0)}
                    >
                      Cause
                    </a>
                  )}
                  <span class="when">{clock(e.at_ms, now.value, true)}</span>
                </li>
              );
            })}
          </ul>
        )
      }
    </Panel>
  </section>
);
