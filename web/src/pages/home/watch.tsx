// The watch: the last day of all alarms together, the worst state wins.
import { getStrips } from '../../api/alarms.ts';
import { can } from '../../api/session.ts';
import { segsOf, worstOf } from '../../lib/alarm_words.ts';
import { lasted } from '../../lib/timespec.ts';
import { Glyph } from '../../parts/state.tsx';
import { Strip } from '../../parts/strip.tsx';
import { filtersSaid, listKeptAlarms } from '../../state/filter.ts';
import { usePoll } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { href } from '../../state/url.ts';

const DAY_MS = 86_400_000,
  AGAIN_MS = 10_000,
  // The server keeps the worst state of all alarms; that of some is put together from their strips.
  STRIPS_MOST = 200;

export function Watch() {
  const said = filtersSaid();
  const l = usePoll(
    async (s) => {
      const toMs = serverNow(),
        some = said ? (await listKeptAlarms({ limit: STRIPS_MOST }, s)).alarms : [],
        r = await getStrips(
          toMs - DAY_MS,
          toMs,
          some.map((a) => a.id),
          s,
        );
      return {
        fromMs: r.from_ms,
        toMs: r.to_ms,
        segs: said ? worstOf(some.map((a) => segsOf(r.strips[a.id]))) : segsOf(r.watch),
      };
    },
    AGAIN_MS,
    false,
    [said],
  ).value;
  const toMs = l.data?.toMs ?? serverNow(),
    fromMs = l.data?.fromMs ?? toMs - DAY_MS,
    segs = l.data?.segs ?? [];
  const rang = segs.filter((s) => s.state === 'alarm'),
    last = segs.at(-1),
    now = last?.state === 'alarm' && last.toMs >= toMs - AGAIN_MS;
  const words = l.error
    ? `unknown: ${l.error}`
    : !l.data
      ? 'loading'
      : !segs.length
        ? said
          ? 'no matching alarms'
          : 'no alarms yet'
        : !rang.length
          ? 'none fired'
          : `fired ${rang.length === 1 ? 'once' : `${rang.length} times`}, ${lasted(rang.reduce((a, s) => a + s.toMs - s.fromMs, 0))} in total${now ? `, now for ${lasted(last.toMs - last.fromMs)}` : ''}`;
  return (
    <section class="panel watch" aria-labelledby="w">
      <div class="row">
        <h2 class="h2" id="w">
          Alarm history
        </h2>
        <span class="sub faint cut">
          worst state of {said ? `alarms with ${said}` : 'all alarms'} in the last 24 hours: {words}
        </span>
        <span class="grow" />
        {l.data && !segs.length && !said && can('alarms.write') ? (
          <a class="link small" href={href('/alarms/new', { t: undefined })}>
            New alarm
          </a>
        ) : (
          <span class="legend hide-s">
            <span>
              <Glyph s="ok" />
              OK
            </span>
            <span>
              <Glyph s="alarm" />
              FIRING
            </span>
            <span>
              <Glyph s="undet" />
              NO DATA
            </span>
          </span>
        )}
      </div>
      <Strip segs={segs} fromMs={fromMs} toMs={toMs} label={`Last 24 hours: ${words}`} />
    </section>
  );
}
