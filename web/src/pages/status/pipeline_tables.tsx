import { useState } from 'preact/hooks';
import type { Consumer, Receiver, Status } from '../../api/status.ts';
import { ago, fullTime } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { SCROLLABLE } from '../../parts/scrollable.ts';
import { Empty } from '../../parts/empty.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Spark } from '../../parts/spark.tsx';
import { narrow } from '../../state/theme.ts';
import { href } from '../../state/url.ts';

const REFUSED_RECENTLY_MS = 3_600_000;
// The tab of Add data for each receiver, where it is not the first one.
const TAB: Record<string, string | undefined> = {
  prometheus_import: 'curl',
  scrape: 'scrape',
  host: 'host',
  otlp: 'otlp',
  influx: 'influx',
  opentsdb: 'opentsdb',
  csv: 'files',
  json_lines: 'files',
  monasca: 'monasca',
  monasca_logs: 'monasca',
  monasca_events: 'monasca',
  statsd: 'statsd',
  graphite: 'graphite',
};
const colourOf = (i: number): string => `s${[1, 8, 3, 3, 2, 5, 7, 4][i % 8]}`;

function reason(r: Receiver, now: number): { text: string; tone: string; title: string } {
  if (r.last_refusal)
    return {
      text: r.last_refusal.reason.replace(/_/g, ' '),
      tone: now - r.last_refusal.ms < REFUSED_RECENTLY_MS ? 'c-warn' : 'faint',
      title: `${r.last_refusal.message}\n${r.last_refusal.sample}\n${fullTime(r.last_refusal.ms)}`,
    };
  if (r.last_ms == null) return { text: 'nothing received yet', tone: 'faint', title: '' };
  return { text: '', tone: 'faint', title: '' };
}

export function Receivers({ s }: { s: Status }) {
  const [all, setAll] = useState(false),
    used = s.receivers.filter((r) => r.last_ms != null || r.last_refusal),
    idle = s.receivers.length - used.length,
    folds = used.length > 0 && idle > 1,
    shown = folds && !all ? used : s.receivers;
  return (
    <section class="panel oh" aria-labelledby="rx">
      <header>
        <h2 id="rx">Ingestion</h2>
        <span class="sub">by protocol</span>
        <span class="r">
          <a class="link" href={href('/add')}>
            Add data
          </a>
        </span>
      </header>
      {!s.receivers.length ? (
        <Empty icon="add" title="No listeners">
          No ingestion protocols are enabled in the configuration.
        </Empty>
      ) : narrow.value ? (
        <div class="cards">
          {shown.map((r) => {
            const why = reason(r, s.now_ms);
            return (
              <div class="card" key={r.id}>
                <div class="r1">
                  <span class="nm">{r.title}</span>
                  <span class="when num">{fmt(r.per_s, 'per_s')}</span>
                </div>
                <div class="r1 small faint">
                  <span class="mono cut">{r.listens_on}</span>
                  <span class="when">{r.last_ms == null ? 'never' : ago(r.last_ms, s.now_ms)}</span>
                </div>
                <div class="small dim">
                  {plural(r.senders, 'client')}, {whole(r.refused_total)} rejected
                  {r.last_refusal && <span class={why.tone}>: {why.text}</span>}
                </div>
              </div>
            );
          })}
        </div>
      ) : (
        <div class="tx" {...SCROLLABLE}>
          <table class="tbl recv">
            <thead>
              <tr>
                <th scope="col">Protocol</th>
                <th scope="col">Address</th>
                <th scope="col" class="num">
                  Per second
                </th>
                <th scope="col" class="w84">
                  <span class="vh">Last hour</span>
                </th>
                <th scope="col" class="num">
                  Clients
                </th>
                <th scope="col" class="num">
                  Rejected
                </th>
                <th scope="col">Last error</th>
              </tr>
            </thead>
            <tbody>
              {shown.map((r, i) => {
                const why = reason(r, s.now_ms),
                  quiet = r.per_s === 0;
                return (
                  <tr key={r.id}>
                    <td>
                      <a
                        class="name"
                        href={href('/add', { tab: TAB[r.id] })}
                        title="Show setup instructions"
                      >
                        {r.title}
                      </a>
                    </td>
                    <td class="faint mono why" title={r.listens_on}>
                      {r.listens_on}
                    </td>
                    <td
                      class={'num' + (quiet ? ' faint' : '')}
                      title={r.last_ms == null ? 'never' : 'last ' + fullTime(r.last_ms)}
                    >
                      {fmt(r.per_s, 'count')}
                    </td>
                    <td>
                      {r.history?.some((v) => v) ? (
                        <Spark v={r.history} w={76} h={16} c={colourOf(i)} />
                      ) : null}
                    </td>
                    <td class="num">{whole(r.senders)}</td>
                    <td class={'num' + (r.refused_total ? '' : ' faint')}>
                      {whole(r.refused_total)}
                    </td>
                    <td class={'why ' + why.tone} title={why.title}>
                      {why.text}
                    </td>
                  </tr>
                );
              })}
            </tbody>
          </table>
        </div>
      )}
      {folds && (
        <div class="more-row">
          <button type="button" class="ctl sm ghost" onClick={() => setAll(!all)}>
            {all ? 'Show active protocols only' : `Show ${idle} idle protocols`}
          </button>
        </div>
      )}
    </section>
  );
}

export function Refusals({ s }: { s: Status }) {
  if (!s.refusals.length) return null;
  return (
    <section class="panel oh" aria-labelledby="rf">
      <header>
        <h2 id="rf">Rejected</h2>
        <span class="sub">by reason, with the latest example</span>
      </header>
      <ul class="feed">
        {s.refusals.map((r, i) => (
          <li key={i} class="ref">
            <Glyph s="undet" />
            <span class="two">
              <span>
                <b>{whole(r.total)}</b> {r.reason.replace(/_/g, ' ')}: {r.message}
              </span>
              <span class="faint mono" title={r.sample}>
                {r.sample || 'no example available'}
              </span>
            </span>
            <span class="when">
              {s.receivers.find((x) => x.id === r.receiver)?.title ?? r.receiver}
              {r.last_ms == null ? '' : `, ${ago(r.last_ms, s.now_ms)}`}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

const STATE: Record<Consumer['state'], ['ok' | 'undet' | 'alarm', string]> = {
  in_step: ['ok', 'up to date'],
  behind: ['undet', 'lagging'],
  stopped: ['alarm', 'stopped'],
};

export const Consumers = ({ s }: { s: Status }) => (
  <section class="panel oh" aria-labelledby="cx">
    <header>
      <h2 id="cx">Consumers</h2>
      <span class="sub">WAL offset and lag of internal consumers</span>
    </header>
    {!s.consumers.length ? (
      <Empty icon="logs" title="No consumers are running">
        The server is starting or stopping.
      </Empty>
    ) : narrow.value ? (
      <div class="cards">
        {s.consumers.map((c) => (
          <div class="card" key={c.id}>
            <div class="r1">
              <span class="nm">{c.title}</span>
              <span class="when st">
                <Glyph s={STATE[c.state][0]} /> {STATE[c.state][1]}
              </span>
            </div>
            <div class="small dim">
              {c.topic}, offset {whole(c.position)}, lag {plural(c.behind, 'record')},{' '}
              {fmt(c.lag_ms / 1000, 'seconds')}
            </div>
          </div>
        ))}
      </div>
    ) : (
      <div class="tx" {...SCROLLABLE}>
        <table class="tbl">
          <thead>
            <tr>
              <th scope="col">Consumer</th>
              <th scope="col">Topic</th>
              <th scope="col" class="num">
                Offset
              </th>
              <th scope="col" class="num">
                Lag (records)
              </th>
              <th scope="col" class="num">
                Lag (time)
              </th>
              <th scope="col">State</th>
            </tr>
          </thead>
          <tbody>
            {s.consumers.map((c) => (
              <tr key={c.id}>
                <td>
                  <span class="name">{c.title}</span>
                </td>
                <td class="faint">{c.topic}</td>
                <td class="num mono">{whole(c.position)}</td>
                <td class="num">{whole(c.behind)}</td>
                <td class="num">{fmt(c.lag_ms / 1000, 'seconds')}</td>
                <td class="why" title={c.error}>
                  <span class="st">
                    <Glyph s={STATE[c.state][0]} />
                    <span class="faint">{c.error || STATE[c.state][1]}</span>
                  </span>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    )}
  </section>
);
