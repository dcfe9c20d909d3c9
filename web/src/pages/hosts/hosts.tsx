// The table of hosts. Who is silent comes first, then by name or by the column that was clicked.
import { listAlarms, type Alarm } from '../../api/alarms.ts';
import { resolveEntities } from '../../api/entities.ts';
import { listHosts } from '../../api/hosts.ts';
import { hostOfLabels, type HostRow } from '../../lib/hosts.ts';
import { escapeRegex, quote } from '../../lib/parse/promql.ts';
import { ago, fullTime } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { EntityTable } from '../../parts/entity_table.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Spark } from '../../parts/spark.tsx';
import { UnusualButton } from '../../parts/unusual_button.tsx';
import { Glyph } from '../../parts/state.tsx';
import { ALARM_WINDOW_S } from '../../state/chart_actions.ts';
import { useEntities } from '../../state/entities.ts';
import { hostMatchers } from '../../state/filter.ts';
import { useAsk, usePoll } from '../../state/live.ts';
import { range, refreshMs, serverNow } from '../../state/time.ts';
import { chips, href, param, setParams } from '../../state/url.ts';
import { COLUMNS, columnQuery, curvesOf, type Column, type Curves } from './host_queries.ts';

const CURVES_MS = 15_000,
  ALARMS_MOST = 1000,
  ROWS_MOST = 200;

const ofInstances = (h: HostRow): string =>
  `instance=~${quote(h.instances.map(escapeRegex).join('|'))}`;

/** Hosts that only logs, traces or application metrics name. */
function OtherHosts({ measured }: { measured: readonly HostRow[] }) {
  const known = useEntities('host', param('q')).data?.entities ?? [],
    addresses = measured.map((h) => h.instances[0]!),
    listed = useAsk(
      async (s) =>
        new Set(
          (
            await resolveEntities(
              addresses.map((instance) => ({ labels: { instance } })),
              s,
            )
          ).map((found) => found.at(-1)?.name),
        ),
      [addresses.join(), known.length],
    ).value.data,
    others = known.filter((e) => listed && !listed.has(e.name));
  return others.length ? (
    <section class="panel oh" aria-labelledby="other-hosts">
      <header>
        <h2 id="other-hosts">Other hosts</h2>
        <span class="sub">no host metrics; install an agent to collect them</span>
      </header>
      <EntityTable entities={others} />
    </section>
  ) : null;
}

export default function HostList() {
  const m = hostMatchers(),
    l = usePoll((s) => listHosts(serverNow(), m, s), Math.max(5000, refreshMs.value), false, [
      m,
    ]).value,
    r = range.value,
    due = Math.floor(r.toMs / CURVES_MS);
  const settled =
      useAsk(
        (s) => Promise.allSettled(COLUMNS.map((c) => curvesOf(c, m, r.fromMs, r.toMs, s))),
        [m, due, r.toMs - r.fromMs],
      ).value.data ?? [],
    curves = settled.map((x): Curves => (x.status === 'fulfilled' ? x.value : new Map())),
    failure = settled.find((x) => x.status === 'rejected')?.reason as Error | undefined,
    firing =
      usePoll((s) => listAlarms({ state: 'ALARM', limit: ALARMS_MOST }, s), 10_000).value.data
        ?.alarms ?? [];
  const q = param('q').toLowerCase(),
    only = param('show') === 'silent',
    sort = param('sort'),
    all = param('all') === '1';
  const column = COLUMNS.findIndex((c) => c.id === sort),
    found = (l.data ?? []).filter((h) => h.host.toLowerCase().includes(q) && (!only || !h.up)),
    rows =
      column < 0
        ? found
        : [...found].sort(
            (a, b) =>
              (curves[column]?.get(b.host)?.current ?? -1) -
              (curves[column]?.get(a.host)?.current ?? -1),
          ),
    silent = l.data?.filter((h) => !h.up).length ?? 0;
  return (
    <div class="page hosts">
      <div class="head">
        <h1>Hosts</h1>
        <span class="sub" role="status">
          {l.data
            ? `${plural(l.data.length, 'host')}${silent ? `, ${silent} not reporting` : ''}`
            : ''}
        </span>
        <span class="grow" />
        <Seg
          label="Host filter"
          value={only ? 'silent' : 'all'}
          options={
            [
              ['all', 'All'],
              ['silent', 'Not reporting'],
            ] as const
          }
          onPick={(v) => setParams({ show: v === 'all' ? undefined : v })}
        />
        <label class="field dash-q">
          <Ico n="search" s />
          <input
            value={param('q')}
            placeholder="Find a host"
            aria-label="Find a host"
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => setParams({ q: e.currentTarget.value || undefined }, true)}
          />
        </label>
      </div>
      {failure && (
        <p class="small c-warn break" role="alert">
          Some metrics could not be loaded: {failure.message}
        </p>
      )}
      <section class="panel oh" aria-label="Hosts">
        <Panel l={l} what="the hosts" rows={6}>
          {(hosts) =>
            !hosts.length ? (
              <Empty
                icon="hosts"
                title={m ? 'No hosts match these labels' : 'No hosts yet'}
                actions={
                  <a class="ctl sm" href={href('/targets', { new: '1' })}>
                    Add a target
                  </a>
                }
              >
                Belfry monitors its own host. Add other hosts with node_exporter or belfry agent.
              </Empty>
            ) : !rows.length ? (
              <Empty
                icon="check"
                title={
                  only && !q
                    ? 'All hosts are reporting'
                    : `None of ${plural(hosts.length, 'host')} matches`
                }
                actions={
                  <button
                    type="button"
                    class="ctl sm"
                    onClick={() => setParams({ q: undefined, show: undefined })}
                  >
                    Show all
                  </button>
                }
              />
            ) : (
              <Table
                rows={all ? rows : rows.slice(0, ROWS_MOST)}
                curves={curves}
                firing={firing}
                sort={sort}
              />
            )
          }
        </Panel>
        {!all && rows.length > ROWS_MOST && (
          <div class="more-row">
            <button type="button" class="ctl sm" onClick={() => setParams({ all: '1' })}>
              Show all {rows.length}
            </button>
          </div>
        )}
      </section>
      {l.data && !only && !chips.value.length && <OtherHosts measured={l.data} />}
    </div>
  );
}

const Sorted = ({ c, sort }: { c: Column; sort: string }) => (
  <th scope="col" class="num hc" aria-sort={sort === c.id ? 'descending' : undefined}>
    <button
      type="button"
      class="th-b"
      title={sort === c.id ? 'Sort by name' : `Sort by ${c.title}, descending`}
      onClick={() => setParams({ sort: sort === c.id ? undefined : c.id }, true)}
    >
      {c.title}
      {sort === c.id && <Ico n="down" s />}
    </button>
  </th>
);

const Table = ({
  rows,
  curves,
  firing,
  sort,
}: {
  rows: readonly HostRow[];
  curves: readonly Curves[];
  firing: readonly Alarm[];
  sort: string;
}) => (
  <div class="tx">
    <table class="tbl hosts-t cards-s">
      <thead>
        <tr>
          <th scope="col">Host</th>
          <th scope="col" class="num">
            Firing
          </th>
          {COLUMNS.map((c) => (
            <Sorted key={c.id} c={c} sort={sort} />
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((h) => {
          const n = firing.filter((a) => hostOfLabels(a.labels) === h.host).length;
          return (
            <tr key={h.host}>
              <td>
                <a
                  class="st"
                  href={href(`/hosts/${encodeURIComponent(h.host)}`, {
                    t: param('t') || undefined,
                  })}
                >
                  <Glyph s={h.up ? 'ok' : 'undet'} />
                  <span class="name">
                    <Mid text={h.host} />
                  </span>
                  {!h.up && (
                    <span class="c-undet small" title={h.lastMs ? fullTime(h.lastMs) : undefined}>
                      last seen {h.lastMs ? ago(h.lastMs, serverNow()) : 'today'}
                    </span>
                  )}
                </a>
              </td>
              <td class={'num' + (n ? ' c-alarm' : ' faint')} data-head="Firing">
                {n}
              </td>
              {COLUMNS.map((c, i) => {
                const v = curves[i]?.get(h.host);
                return (
                  <td key={c.id} class="num hc" data-head={c.title}>
                    <span class="hc-i">
                      {v && <Spark v={v.values} w={76} h={18} c={c.colour} max={c.max} />}
                      <span class={'hc-v' + (h.up ? '' : ' faint')}>
                        {v && h.up ? fmt(v.current, c.unit) : '–'}
                      </span>
                    </span>
                    {v && (
                      <UnusualButton
                        title={`${c.title} of ${h.host}`}
                        unit={c.unit}
                        queries={[{ query: columnQuery(c, ofInstances(h), `${ALARM_WINDOW_S}s`) }]}
                      />
                    )}
                  </td>
                );
              })}
            </tr>
          );
        })}
      </tbody>
    </table>
  </div>
);
