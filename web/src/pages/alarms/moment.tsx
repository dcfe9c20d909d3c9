// The last time it went to ALARM: what to look at, each with the time set to it.
import { getStrips, listAlarms, type AlarmDetail } from '../../api/alarms.ts';
import { shortOf, whereText } from '../../lib/alarm_words.ts';
import { lineQueryOf } from '../../lib/logs/logql.ts';
import { selector } from '../../lib/parse/promql.ts';
import { clock, lasted } from '../../lib/timespec.ts';
import { Empty } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useAsk } from '../../state/live.ts';
import { now } from '../../state/time.ts';
import { href } from '../../state/url.ts';
import { incidentRange } from './lead.tsx';
import { nameOfValue, pageOf } from './value_chart.tsx';

const NEAR_MS = 300_000,
  LOOKED_AT = 200,
  SHOWN = 4;

export function Moment({ d, rang }: { d: AlarmDetail; rang: number | null }) {
  const a = d.alarm;
  const near =
    useAsk(
      rang == null
        ? null
        : async (s) => {
            const list = (await listAlarms({ limit: LOOKED_AT }, s)).alarms.filter(
              (x) => x.id !== a.id,
            );
            if (!list.length) return [];
            const strips = (
              await getStrips(
                rang - NEAR_MS,
                rang + NEAR_MS,
                list.map((x) => x.id),
                s,
              )
            ).strips;
            return list
              .flatMap((x) => {
                // A segment at the start of the range is clipped: that alarm fired earlier.
                const seg = strips[x.id]?.find(
                  (g) => g[2] === 'ALARM' && g[0] > rang - NEAR_MS && g[0] <= rang + NEAR_MS,
                );
                return seg ? [{ alarm: x, at: seg[0] }] : [];
              })
              .sort((x, y) => x.at - y.at);
          },
      [a.id, rang],
    ).value.data ?? [];
  const q = d.chart?.query;
  if (rang == null)
    return (
      <section class="panel oh" aria-labelledby="mo">
        <header>
          <h2 id="mo">Context of the last firing</h2>
        </header>
        <Empty icon="check" title="Never fired">
          It has not fired in the retained history.
        </Empty>
      </section>
    );
  const t = incidentRange(d, rang),
    metric = nameOfValue(d.chart),
    lines = d.chart?.language === 'logql' ? lineQueryOf(d.chart.query) : '';
  const names = [...new Set(d.metrics.map((m) => m.name))].filter((n) => n !== metric);
  return (
    <section class="panel oh" aria-labelledby="mo">
      <header>
        <h2 id="mo">Context of the last firing</h2>
        <span class="sub">{clock(rang, now.value, true)}</span>
      </header>
      <ul class="feed">
        {q && (
          <Link
            icon="metrics"
            to={pageOf(d.chart!, t).to}
            a="Chart around that time"
            b={metric ?? '30 minutes before to 15 minutes after'}
          />
        )}
        {lines && (
          <Link
            icon="logs"
            to={href('/logs', { q: lines, t, f: undefined })}
            a="Matching log lines"
            b="the lines that this alarm counts"
          />
        )}
        {names.slice(0, 2).map((n) => (
          <Link
            key={n}
            icon="metrics"
            to={href('/metrics', { q: selector(n), t })}
            a={n}
            b="another metric in this alarm"
          />
        ))}
        {near.slice(0, SHOWN).map(({ alarm, at }) => (
          <li key={alarm.id}>
            <a class="feed-a" href={href(`/alarms/${encodeURIComponent(alarm.id)}`)}>
              <Glyph s={shortOf(alarm.state)} />
              <span class="two">
                <span>{alarm.name}</span>
                <span class="faint">{`${whereText(alarm)} fired ${Math.abs(at - rang) < 1000 ? 'at the same time' : `${lasted(Math.abs(at - rang))} ${at < rang ? 'before' : 'after'}`}`}</span>
              </span>
              <Ico n="right" s />
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}
const Link = ({ icon, to, a, b }: { icon: string; to: string; a: string; b: string }) => (
  <li>
    <a class="feed-a" href={to}>
      <Ico n={icon} />
      <span class="two">
        <span>{a}</span>
        <span class="faint">{b}</span>
      </span>
      <Ico n="right" s />
    </a>
  </li>
);
