// One host: everything measured of it on one time axis, its alarms, its processes with their history.
import { useEffect } from 'preact/hooks';
import { listAlarms, type Alarm } from '../../api/alarms.ts';
import { listHosts } from '../../api/hosts.ts';
import { query, queryRange } from '../../api/prom.ts';
import { spanCountsBy } from '../../api/traceql.ts';
import { Mini } from '../../draw/mini.tsx';
import { forText, lookOf, stateWord } from '../../lib/alarm_words.ts';
import { ofHost } from '../../lib/hosts.ts';
import { HOST_CHARTS, SHAPE } from '../../lib/host_shape.ts';
import { writeWords } from '../../lib/filter_syntax.ts';
import { quote } from '../../lib/parse/promql.ts';
import { parseValue, toGrid } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import { ago, clock, fullTime, lasted } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Spark } from '../../parts/spark.tsx';
import { Glyph, StateBadge } from '../../parts/state.tsx';
import { filtered, filtersSaid, keeps } from '../../state/filter.ts';
import { useHostIdentity } from '../../state/host_identity.ts';
import { useAsk, usePoll } from '../../state/live.ts';
import { alarmValue, wantAlarmUnits } from '../../state/alarm_units.ts';
import { momentMs, range, serverNow } from '../../state/time.ts';
import { pageTitle } from '../../state/title.ts';
import { href, param } from '../../state/url.ts';
import { hostOfAlarm } from './list.tsx';

const STEP_MS = 10_000,
  DUE_MS = 10_000,
  SERVICES_MS = 900_000,
  AT_ONCE = 4,
  WIDTH_PX = 260,
  PROCESSES = 15,
  SPARK_POINTS = 60,
  ALARMS_MOST = 500;

const NewestLines = later(() => import('../../parts/newest_lines.tsx'));

export function OneHost({ host }: { host: string }) {
  const { measured, names } = useHostIdentity(host, Math.min(range.value.toMs, serverNow()));
  return <HostPage key={measured} host={measured} names={names} />;
}

function HostPage({ host, names }: { host: string; names: string[] }) {
  useEffect(() => {
    wantAlarmUnits();
    pageTitle.value = host;
    return () => {
      pageTitle.value = 'Hosts';
    };
  }, [host]);
  const known = usePoll(
      async (s) => (await listHosts(serverNow(), ofHost(host), s))[0] ?? null,
      DUE_MS,
    ).value,
    h = known.data;
  return (
    <div class="page host-one">
      <div class="head">
        <a class="ctl sm ghost icon" href={href('/hosts')} aria-label="All hosts" title="All hosts">
          <Ico n="left" s />
        </a>
        <h1 class="cut" title={host}>
          <Mid text={host} />
        </h1>
        {h && <StateBadge s={h.up ? 'ok' : 'undet'} word={h.up ? 'UP' : 'NOT REPORTING'} />}
        <span class="sub" role="status">
          {h && !h.up && h.lastMs
            ? `last sample ${ago(h.lastMs, serverNow())} (${fullTime(h.lastMs)})`
            : known.data === null && !known.loading && !known.error && known.sinceMs === 0
              ? 'no samples in the last day'
              : ''}
        </span>
        <span class="grow" />
        <a
          class="ctl sm"
          href={href('/logs', {
            w: writeWords([{ not: false, field: 'host', op: '', any: names }]),
            t: param('t') || undefined,
          })}
        >
          Logs
        </a>
        <Facts host={host} />
      </div>
      <HostServices names={names} />
      <Charts host={host} />
      <div class="cols2">
        <Alarms host={host} />
        <Processes host={host} />
      </div>
      <NewestLines field="host" values={names} />
    </div>
  );
}

/** The services whose spans name this host. */
function HostServices({ names }: { names: string[] }) {
  const { toMs } = range.value,
    filter = names.map((n) => `resource.host.name = ${quote(n)}`).join(' || '),
    services =
      useAsk(
        (s) =>
          spanCountsBy(
            `{ ${filter} }`,
            'resource.service.name',
            { fromMs: toMs - SERVICES_MS, toMs },
            s,
          ),
        [filter, Math.floor(toMs / SERVICES_MS)],
        filter,
      ).value.data ?? [];
  return services.length ? (
    <nav class="tags" aria-label="Services on this host">
      <span class="faint small">Services</span>
      {services.map((x) => (
        <a key={x.name} class="chip" href={href(`/services/${encodeURIComponent(x.name)}`)}>
          {x.name}
        </a>
      ))}
    </nav>
  ) : null;
}

/** Cores, memory, kernel, uptime: what does not change. */
function Facts({ host }: { host: string }) {
  const l = useAsk(
    async (s) => {
      const one = async (q: string) =>
        (
          (await query(q, serverNow(), s)).data.result as {
            metric: Record<string, string>;
            value: [number, string];
          }[]
        )[0];
      const m = ofHost(host);
      const [cores, memory, boot, uname] = await Promise.all([
        one(`count(count by (cpu) (node_cpu_seconds_total{${m}}))`),
        one(`max(node_memory_MemTotal_bytes{${m}})`),
        one(`max(node_boot_time_seconds{${m}})`),
        one(`node_uname_info{${m}}`),
      ]);
      return [
        cores && plural(parseValue(cores.value[1]), 'core'),
        memory && fmt(parseValue(memory.value[1]), 'bytes'),
        boot && `up ${lasted(serverNow() - parseValue(boot.value[1]) * 1000)}`,
        uname?.metric['release'],
        uname?.metric['nodename'] !== host && uname?.metric['nodename'],
      ].filter(Boolean);
    },
    [host],
  ).value;
  return <span class="sub hide-s">{l.data?.join(' · ')}</span>;
}

function Charts({ host }: { host: string }) {
  const r = range.value,
    span = r.toMs - r.fromMs,
    stepMs = queryStep(span, WIDTH_PX, STEP_MS),
    fromMs = Math.floor(r.fromMs / stepMs) * stepMs,
    toMs = Math.floor(r.toMs / stepMs) * stepMs,
    window = `${Math.max(60, Math.ceil((stepMs * 2) / 1000))}s`;
  const text = (id: string): string =>
      filtered(SHAPE[id]!.stored!.replaceAll('%h', ofHost(host)).replaceAll('%w', window)),
    said = filtersSaid();
  const l = useAsk(
    async (s) => {
      const out = new Map<
          string,
          { values: (number | null)[]; timesMs: number[]; error: string }
        >(),
        todo = HOST_CHARTS.map((c) => c.id);
      await Promise.all(
        Array.from({ length: AT_ONCE }, async () => {
          for (let id = todo.shift(); id; id = todo.shift())
            try {
              const a = await queryRange(text(id), fromMs, toMs, stepMs, s),
                grid = toGrid(
                  a.data.result
                    .slice(0, 1)
                    .map((x) => ({ metric: x.metric, values: x.values ?? [] })),
                  fromMs,
                  toMs,
                  stepMs,
                );
              out.set(id, {
                values: grid.series[0]?.values ?? [],
                timesMs: grid.timesMs,
                error: '',
              });
            } catch (e) {
              if (s.aborted) throw e;
              out.set(id, {
                values: [],
                timesMs: [],
                error: e instanceof Error ? e.message : String(e),
              });
            }
        }),
      );
      const total = await query(`max(node_memory_MemTotal_bytes{${ofHost(host)}})`, toMs, s).catch(
          () => null,
        ),
        memoryBytes =
          Number(
            (total?.data.result as { value: [number, string] }[] | undefined)?.[0]?.value[1],
          ) || undefined;
      return { rows: out, memoryBytes, fromMs, toMs, stepMs };
    },
    [host, fromMs, toMs, stepMs, said],
  ).value;
  return (
    <section class="panel" aria-labelledby="hm">
      <header>
        <h2 id="hm">Host metrics</h2>
        <span class="sub">
          {momentMs.value
            ? `values at ${clock(momentMs.value, serverNow(), true)}`
            : 'drag to zoom all charts'}
        </span>
      </header>
      <Panel l={l} what="host metrics" rows={6}>
        {(d) => {
          // what this host does not have is left out, what failed says so
          const shown = HOST_CHARTS.filter((c) => {
            const row = d.rows.get(c.id);
            return row?.error || row?.values.some((v) => v != null);
          });
          return shown.length ? (
            <div class="minis">
              {shown.map((c) => {
                const row = d.rows.get(c.id)!,
                  q = text(c.id);
                return (
                  <Mini
                    key={c.id}
                    title={SHAPE[c.id]!.title}
                    unit={c.unit}
                    colour={SHAPE[c.id]!.colour}
                    max={c.share ? 1 : c.id === 'memory' ? d.memoryBytes : undefined}
                    scale
                    timesMs={row.timesMs}
                    values={row.values}
                    stepMs={d.stepMs}
                    fromMs={d.fromMs}
                    toMs={d.toMs}
                    note={row.error}
                    open={href('/metrics', { q })}
                    alarm={href('/alarms/new', {
                      q,
                      name: `${SHAPE[c.id]!.title} of ${host}`,
                      t: undefined,
                    })}
                  />
                );
              })}
            </div>
          ) : (
            <Empty
              icon={said ? 'filter' : 'clock'}
              title={said ? `No metrics match ${said}` : 'No data in this time range'}
            >
              {said
                ? 'The filter in the search bar applies to this page.'
                : 'Select an earlier or longer time range.'}
            </Empty>
          );
        }}
      </Panel>
    </section>
  );
}

/** Beside charts of usage, a bare percentage of free space would be read as usage. */
const valueNoun = (a: Alarm): string =>
  /^\(?node_\w+(avail_bytes|files_free|MemAvailable_bytes)/.test(a.reason) ? 'free: ' : '';

function Alarms({ host }: { host: string }) {
  const l = usePoll(async (s) => {
    return (await listAlarms({ q: host, limit: ALARMS_MOST }, s)).alarms.filter(
      (a) => hostOfAlarm(a) === host,
    );
  }, DUE_MS).value;
  const rank = { ALARM: 0, UNDETERMINED: 1, OK: 2 };
  return (
    <section class="panel feed" aria-labelledby="ha">
      <header>
        <h2 id="ha">Alarms for this host</h2>
        <span class="r">
          <a class="link small" href={href('/alarms', { q: host })}>
            Open in Alarms
          </a>
        </span>
      </header>
      <Panel l={l} what="the alarms">
        {(all) => {
          const alarms = all.filter((a) => keeps(a.labels));
          return alarms.length ? (
            <ul>
              {[...alarms]
                .sort((a, b) => rank[a.state] - rank[b.state] || b.since_ms - a.since_ms)
                .map((a) => (
                  <li key={a.id}>
                    <Glyph s={lookOf(a)} />
                    <a class="two" href={href(`/alarms/${encodeURIComponent(a.id)}`)}>
                      <span>
                        {a.name}
                        <span class="vh"> {stateWord(a)}</span>
                      </span>
                      <span class="faint">
                        {[
                          forText(
                            Object.fromEntries(
                              Object.entries(a.labels).filter(
                                ([k]) => !['instance', 'hostname', 'host', 'job'].includes(k),
                              ),
                            ),
                          ),
                          a.state === 'ALARM' && a.annotations['summary']
                            ? a.annotations['summary']
                            : a.value == null
                              ? a.reason
                              : `${valueNoun(a)}${alarmValue(a)}`,
                        ]
                          .filter(Boolean)
                          .join(', ') || a.state}
                      </span>
                    </a>
                    <span class="when">{lasted(serverNow() - a.since_ms)}</span>
                  </li>
                ))}
            </ul>
          ) : (
            <Empty
              icon="alarms"
              title={
                all.length
                  ? `No alarms for this host match ${filtersSaid()}`
                  : 'No alarms for this host'
              }
            />
          );
        }}
      </Panel>
    </section>
  );
}

interface ProcessRow {
  name: string;
  cpu: (number | null)[];
  memory: (number | null)[];
}
const lastOf = (v: readonly (number | null)[]): number | null =>
  v.findLast((x) => x != null) ?? null;
const meanOf = (v: readonly (number | null)[]): number =>
  v.reduce<number>((sum, x) => sum + (x ?? 0), 0) / Math.max(1, v.length);

function Processes({ host }: { host: string }) {
  const r = range.value,
    stepMs = queryStep(r.toMs - r.fromMs, SPARK_POINTS, STEP_MS),
    fromMs = Math.floor(r.fromMs / stepMs) * stepMs,
    toMs = Math.floor(r.toMs / stepMs) * stepMs,
    m = ofHost(host);
  const l = useAsk(
    async (s): Promise<ProcessRow[]> => {
      const read = async (metric: string) => {
        const a = await queryRange(
          filtered(`sum by (name) (${metric}{${m}})`),
          fromMs,
          toMs,
          stepMs,
          s,
        );
        return toGrid(
          a.data.result.map((x) => ({ metric: x.metric, values: x.values ?? [] })),
          fromMs,
          toMs,
          stepMs,
        ).series;
      };
      const [cpu, memory] = await Promise.all([
        read('belfry_process_cpu_ratio'),
        read('belfry_process_memory_bytes'),
      ]);
      const bytes = new Map(memory.map((x) => [x.labels['name'] ?? '', x.values]));
      return cpu
        .map((x) => ({
          name: x.labels['name'] ?? '',
          cpu: x.values,
          memory: bytes.get(x.labels['name'] ?? '') ?? [],
        }))
        .sort(
          (a, b) =>
            meanOf(b.cpu) - meanOf(a.cpu) || (lastOf(b.memory) ?? 0) - (lastOf(a.memory) ?? 0),
        );
    },
    [host, fromMs, toMs, stepMs, filtersSaid()],
  ).value;
  return (
    <section class="panel oh" aria-labelledby="hp">
      <header>
        <h2 id="hp">Processes</h2>
        <span class="sub">grouped by name, sorted by CPU usage in this time range</span>
      </header>
      <Panel l={l} what="the processes">
        {(rows) =>
          rows.length ? (
            <table class="tbl fixed procs">
              <thead>
                <tr>
                  <th scope="col">Process</th>
                  <th scope="col" class="num hc">
                    CPU
                  </th>
                  <th scope="col" class="num hc">
                    Memory
                  </th>
                </tr>
              </thead>
              <tbody>
                {rows.slice(0, PROCESSES).map((p) => {
                  const to = (metric: string): string =>
                    href('/metrics', { q: `${metric}{name=${quote(p.name)}, ${m}}` });
                  return (
                    <tr key={p.name}>
                      <td class="cut">
                        <a class="name" href={to('belfry_process_cpu_ratio')}>
                          {p.name}
                        </a>
                      </td>
                      <td class="num hc">
                        <a class="hc-i" href={to('belfry_process_cpu_ratio')}>
                          <Spark v={p.cpu} w={76} h={18} c="s1" />
                          <span class="hc-v">{fmt(lastOf(p.cpu), 'ratio')}</span>
                        </a>
                      </td>
                      <td class="num hc">
                        <a class="hc-i" href={to('belfry_process_memory_bytes')}>
                          <Spark v={p.memory} w={76} h={18} c="s5" />
                          <span class="hc-v">{fmt(lastOf(p.memory), 'bytes')}</span>
                        </a>
                      </td>
                    </tr>
                  );
                })}
              </tbody>
            </table>
          ) : (
            <Empty
              icon="hosts"
              title={filtersSaid() ? `No processes match ${filtersSaid()}` : 'No process metrics'}
            >
              Belfry collects process metrics on its own host. node_exporter does not report them.
            </Empty>
          )
        }
      </Panel>
    </section>
  );
}
