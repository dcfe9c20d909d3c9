// One host: its status, its metrics on one time axis, and its processes.
import { getAgents } from '../../api/agents.ts';
import { queryGrid } from '../../api/grid.ts';
import { hostCurves } from '../../api/host_curves.ts';
import { listHosts } from '../../api/hosts.ts';
import { query } from '../../api/prom.ts';
import { Mini } from '../../draw/mini.tsx';
import { ofHost } from '../../lib/hosts.ts';
import { HOST_CHARTS, SHAPE } from '../../lib/host_shape.ts';
import { inert } from '../../lib/logs/line.ts';
import { quote } from '../../lib/parse/promql.ts';
import { alignedGrid, parseValue, rateWindow } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import { ago, clock, fullTime, lasted } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Spark } from '../../parts/spark.tsx';
import { UnusualButton } from '../../parts/unusual_button.tsx';
import { StateBadge } from '../../parts/state.tsx';
import { filtered, filtersSaid } from '../../state/filter.ts';
import { ALARM_WINDOW_S } from '../../state/chart_actions.ts';
import { useAsk, usePoll } from '../../state/live.ts';
import { momentMs, range, serverNow } from '../../state/time.ts';
import { href } from '../../state/url.ts';
import type { TabProps } from './tab.ts';

const STEP_MS = 10_000,
  DUE_MS = 10_000,
  AGENTS_DUE_MS = 30_000,
  WIDTH_PX = 260,
  PROCESSES = 15,
  SPARK_POINTS = 60;

export function HostStatus(p: TabProps) {
  const m = ofHost(p.entity),
    // Reporting addresses are listed last.
    h = usePoll(async (s) => (await listHosts(serverNow(), m, s)).at(-1), DUE_MS, false, [m]).value
      .data;
  return (
    <>
      {h && <StateBadge s={h.up ? 'ok' : 'undet'} word={h.up ? 'UP' : 'NOT REPORTING'} />}
      <span class="sub" role="status">
        {h &&
          !h.up &&
          h.lastMs > 0 &&
          `last sample ${ago(h.lastMs, serverNow())} (${fullTime(h.lastMs)})`}
      </span>
      <AgentProblem name={p.entity.name} />
      <span class="grow" />
      <Facts m={m} aliases={p.entity.aliases} />
    </>
  );
}

/** Why the host's data may be missing or wrong. */
function AgentProblem({ name }: { name: string }) {
  const agent = usePoll(getAgents, AGENTS_DUE_MS, false, []).value.data?.agents.find(
    (a) => a.name === name && a.state === 'healthy' && a.problem,
  );
  return agent ? (
    <a class="small c-warn break" href={href('/agents', { sel: agent.id })}>
      Its agent is degraded: {inert(agent.problem)}
    </a>
  ) : null;
}

/** Cores, memory, kernel, uptime: what does not change. */
function Facts({ m, aliases }: { m: string; aliases: readonly string[] }) {
  const l = useAsk(
    async (s) => {
      const one = async (q: string) =>
        (
          (await query(q, serverNow(), s)).data.result as {
            metric: Record<string, string>;
            value: [number, string];
          }[]
        )[0];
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
        ...aliases,
      ].filter(Boolean);
    },
    [m],
  ).value;
  return <span class="sub hide-s">{l.data?.join(' · ')}</span>;
}

export function HostCharts({ entity }: TabProps) {
  const m = ofHost(entity),
    r = range.value,
    span = r.toMs - r.fromMs,
    grid = alignedGrid(r, queryStep(span, WIDTH_PX, STEP_MS)),
    { fromMs, toMs, stepMs } = grid,
    window = rateWindow(stepMs);
  const text = (id: string, w = window): string =>
      filtered(SHAPE[id]!.stored!.replaceAll('%h', m).replaceAll('%w', w)),
    said = filtersSaid();
  const l = useAsk(
    async (s) => {
      const out = await hostCurves(
        HOST_CHARTS.map((c) => c.id),
        m,
        grid,
        s,
        filtered,
      );
      const total = await query(`max(node_memory_MemTotal_bytes{${m}})`, toMs, s).catch(() => null),
        memoryBytes =
          Number(
            (total?.data.result as { value: [number, string] }[] | undefined)?.[0]?.value[1],
          ) || undefined;
      return { rows: out, memoryBytes, fromMs, toMs, stepMs };
    },
    [m, fromMs, toMs, stepMs, said],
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
                    current={row.current}
                    stepMs={d.stepMs}
                    fromMs={d.fromMs}
                    toMs={d.toMs}
                    note={row.error}
                    open={href('/metrics', { q })}
                    query={text(c.id, `${ALARM_WINDOW_S}s`)}
                    alarm={href('/alarms/new', {
                      q,
                      name: `${SHAPE[c.id]!.title} of ${entity.name}`,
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

interface ProcessRow {
  name: string;
  cpu: (number | null)[];
  memory: (number | null)[];
}
const lastOf = (v: readonly (number | null)[]): number | null =>
  v.findLast((x) => x != null) ?? null;
const meanOf = (v: readonly (number | null)[]): number =>
  v.reduce<number>((sum, x) => sum + (x ?? 0), 0) / Math.max(1, v.length);

export function Processes({ entity }: TabProps) {
  const r = range.value,
    grid = alignedGrid(r, queryStep(r.toMs - r.fromMs, SPARK_POINTS, STEP_MS)),
    m = ofHost(entity);
  const l = useAsk(
    async (s): Promise<ProcessRow[]> => {
      const read = async (metric: string) =>
        (await queryGrid(filtered(`sum by (name) (${metric}{${m}})`), grid, s)).series;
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
    [m, grid.fromMs, grid.toMs, grid.stepMs, filtersSaid()],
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
                  const queryOf = (metric: string): string =>
                      `${metric}{name=${quote(p.name)}, ${m}}`,
                    to = (metric: string): string => href('/metrics', { q: queryOf(metric) });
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
                        <UnusualButton
                          title={`CPU of ${p.name}`}
                          unit="ratio"
                          queries={[{ query: queryOf('belfry_process_cpu_ratio') }]}
                        />
                      </td>
                      <td class="num hc">
                        <a class="hc-i" href={to('belfry_process_memory_bytes')}>
                          <Spark v={p.memory} w={76} h={18} c="s5" />
                          <span class="hc-v">{fmt(lastOf(p.memory), 'bytes')}</span>
                        </a>
                        <UnusualButton
                          title={`Memory of ${p.name}`}
                          unit="bytes"
                          queries={[{ query: queryOf('belfry_process_memory_bytes') }]}
                        />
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
