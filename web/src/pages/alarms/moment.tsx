// The last time it went to ALARM: what to look at, each with the time set to it.
import { getStrips, listAlarms, type AlarmDetail, type HistoryEntry } from '../../api/alarms.ts';
import { logLabelValues } from '../../api/logs.ts';
import { servicesSeen } from '../../api/traces.ts';
import { subjectOf } from '../../lib/alarm_subject.ts';
import { forText, shortOf } from '../../lib/alarm_words.ts';
import { lineQueryOf } from '../../lib/logs/logql.ts';
import { writeWords } from '../../lib/filter_syntax.ts';
import { selector } from '../../lib/parse/promql.ts';
import { clock, lasted } from '../../lib/timespec.ts';
import { Empty } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useHostIdentity } from '../../state/host_identity.ts';
import { useAsk } from '../../state/live.ts';
import { now } from '../../state/time.ts';
import { href, toHost } from '../../state/url.ts';
import { nameOfValue, pageOf } from './value_chart.tsx';

const BEFORE_MS = 1_800_000,
  AFTER_MS = 900_000,
  NEAR_MS = 300_000,
  MINUTE_MS = 60_000,
  LOOKED_AT = 200,
  SHOWN = 4;
const around = (t: number): string => `${Math.round(t - BEFORE_MS)}..${Math.round(t + AFTER_MS)}`;

export function Moment({ d, entries }: { d: AlarmDetail; entries: readonly HistoryEntry[] }) {
  const a = d.alarm,
    rang =
      a.state === 'ALARM' ? a.since_ms : (entries.find((e) => e.new === 'ALARM')?.at_ms ?? null);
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
                const seg = strips[x.id]?.find(
                  (g) => g[2] === 'ALARM' && g[0] >= rang - NEAR_MS && g[0] <= rang + NEAR_MS,
                );
                return seg ? [{ alarm: x, at: seg[0] }] : [];
              })
              .sort((x, y) => x.at - y.at);
          },
      [a.id, rang],
    ).value.data ?? [];
  const q = d.chart?.query,
    services =
      useAsk(
        rang == null || !(a.labels.job || /\bjob\s*=/.test(q ?? ''))
          ? null
          : async (s) => {
              const r = { fromMs: rang - BEFORE_MS, toMs: rang + AFTER_MS },
                [traced, logged] = await Promise.all([
                  servicesSeen(r, s),
                  logLabelValues('service_name', '', r, s),
                ]);
              return [...traced.map((x) => x.name), ...logged];
            },
        [a.id, rang],
      ).value.data ?? [],
    { service, host } = subjectOf(a.labels, q ?? '', services),
    identity = useHostIdentity(rang == null ? '' : host, rang ?? 0);
  if (rang == null)
    return (
      <section class="panel oh" aria-labelledby="mo">
        <header>
          <h2 id="mo">Context of the last firing</h2>
        </header>
        <Empty icon="check" title="Never in ALARM">
          No ALARM in the retained history.
        </Empty>
      </section>
    );
  const t = around(rang),
    minute = `${Math.round(rang - MINUTE_MS)}..${Math.round(rang + MINUTE_MS)}`,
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
        {service && (
          <Link
            icon="traces"
            to={href('/traces', {
              q: `{ resource.service.name = ${JSON.stringify(service)} }`,
              t: minute,
            })}
            a={`Traces for ${service}`}
            b="1 minute before to 1 minute after"
          />
        )}
        {Object.entries({ service, host }).map(
          ([field, value]) =>
            value && (
              <Link
                key={field}
                icon="logs"
                to={href('/logs', {
                  w: writeWords([
                    { not: false, field, op: '', any: field === 'host' ? identity.names : [value] },
                  ]),
                  t: minute,
                  f: undefined,
                })}
                a={`Logs for ${value}`}
                b="1 minute before to 1 minute after"
              />
            ),
        )}
        {host && (
          <Link
            icon="hosts"
            to={toHost(host, rang, t)}
            a={host}
            b="host metrics and alarms at that time"
          />
        )}
        {near.slice(0, SHOWN).map(({ alarm, at }) => (
          <li key={alarm.id}>
            <a class="feed-a" href={href(`/alarms/${encodeURIComponent(alarm.id)}`)}>
              <Glyph s={shortOf(alarm.state)} />
              <span class="two">
                <span>{alarm.name}</span>
                <span class="faint">{`${forText(alarm.labels)} in ALARM ${Math.abs(at - rang) < 1000 ? 'at the same time' : `${lasted(Math.abs(at - rang))} ${at < rang ? 'before' : 'after'}`}`}</span>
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
