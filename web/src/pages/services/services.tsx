// All services of the range: a table, and the graph of their calls.
import { getGraph, type Calls, type Graph, type Node } from '../../api/services.ts';
import { entityKey } from '../../lib/entity.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { EntityTable, scopeText } from '../../parts/entity_table.tsx';
import { openRowLink } from '../../parts/row_link.ts';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Seg } from '../../parts/seg.tsx';
import { dropFilters, keepsHere } from '../../state/filter.ts';
import { useEntities } from '../../state/entities.ts';
import { entityHref } from '../../state/entity_links.ts';
import { usePoll } from '../../state/live.ts';
import { range, refreshMs } from '../../state/time.ts';
import { environment, href, param, setParams } from '../../state/url.ts';
import { ServiceDrawer } from './drawer.tsx';
import { entityOf, GraphView } from './graph.tsx';
import { Failed, lasting, rate } from '../../widgets/request_figures.tsx';

const DUE_MS = 10_000;
/** The statistics of this many services take a noticeable time, so their names are listed first. */
const MANY_SERVICES = 100;
type Column = { id: string; title: string; of: (c: Calls) => number | null };
const COLUMNS: readonly Column[] = [
  { id: 'rate', title: 'Requests', of: (c) => c.per_s },
  { id: 'failed', title: 'Error rate', of: (c) => c.failed_ratio },
  { id: 'p50', title: 'p50', of: (c) => c.p50_ms },
  { id: 'p95', title: 'p95', of: (c) => c.p95_ms },
  { id: 'p99', title: 'p99', of: (c) => c.p99_ms },
];
const KINDS = {
  service: '',
  user: 'users',
  outside: 'external',
  database: 'database',
  queue: 'queue',
};

function summary(g: Graph): string {
  const services = g.nodes.filter((n) => n.kind === 'service'),
    total = services.reduce((sum, n) => sum + n.per_s, 0);
  return [
    plural(services.length, 'service'),
    g.nodes.length > services.length ? `${g.nodes.length - services.length} external` : '',
    plural(g.edges.length, 'connection'),
    `${fmt(total, 'per_s')} avg`,
  ]
    .filter(Boolean)
    .join(', ');
}

/** What the search bar leaves: services, and whom they call or are called by. */
function kept(g: Graph): Graph {
  const stays = new Set(g.nodes.filter((n) => keepsHere({ service: n.name })).map((n) => n.id));
  if (stays.size === g.nodes.length) return g;
  const edges = g.edges.filter((e) => stays.has(e.client_id) || stays.has(e.server_id)),
    near = new Set([...stays, ...edges.flatMap((e) => [e.client_id, e.server_id])]);
  return { nodes: g.nodes.filter((n) => near.has(n.id)), edges };
}

export default function ServiceList() {
  const r = range.value,
    l = usePoll(
      (s) => getGraph(range.peek(), s, { environment: environment.value || undefined }),
      Math.max(DUE_MS, refreshMs.value),
      false,
      [r.toMs - r.fromMs, param('t')],
    ).value,
    view = param('view') === 'table' ? 'table' : 'graph',
    shown = l.data && kept(l.data),
    chosen =
      l.data?.nodes.find((n) => n.id === param('sel')) ??
      l.data?.nodes.find((n) => n.name === param('sel')),
    mapped = new Set(l.data?.nodes.map((n) => entityKey(entityOf(n)))),
    unmapped = (useEntities('service', param('q')).data?.entities ?? []).filter(
      (e) => !mapped.has(entityKey(e)) && keepsHere({ service: e.name }),
    ),
    showsUnmapped = l.data
      ? unmapped.length > 0 && (view === 'table' || !shown?.nodes.length)
      : unmapped.length >= MANY_SERVICES,
    q = param('q').toLowerCase();
  return (
    <div class="page split services">
      <section class="col">
        <div class="thead row1">
          <div class="head">
            <h1>Services</h1>
            <span class="sub hide-s" role="status">
              {shown?.nodes.length ? summary(shown) : ''}
            </span>
            {view === 'graph' && !!shown?.nodes.length && unmapped.length > 0 && (
              <a class="link small" href={href('/services', { view: 'table' })}>
                {unmapped.length} more without requests
              </a>
            )}
            <span class="grow" />
            <Seg
              label="View"
              value={view}
              options={
                [
                  ['table', 'Table'],
                  ['graph', 'Service map'],
                ] as const
              }
              onPick={(v) => setParams({ view: v === 'graph' ? undefined : v })}
            />
            <label class="field dash-q">
              <Ico n="search" s />
              <input
                value={param('q')}
                placeholder="Find a service"
                aria-label="Find a service"
                autocomplete="off"
                spellcheck={false}
                onInput={(e) => setParams({ q: e.currentTarget.value || undefined }, true)}
              />
            </label>
          </div>
        </div>
        <Panel l={l} what="the services" rows={showsUnmapped ? 1 : 8}>
          {(all) => {
            const g = kept(all);
            return !all.nodes.length ? (
              <Empty
                icon="services"
                title="No spans in this time range"
                actions={
                  <a class="ctl sm" href={href('/add')}>
                    Add data
                  </a>
                }
              >
                Services appear here automatically when they send traces.
              </Empty>
            ) : !g.nodes.length ? (
              <Empty
                icon="filter"
                title="No services match the filters"
                actions={
                  <button type="button" class="ctl sm" onClick={dropFilters}>
                    Clear filters
                  </button>
                }
              />
            ) : view === 'graph' ? (
              <GraphView g={g} found={q} chosen={chosen?.id ?? ''} />
            ) : (
              <Table
                nodes={g.nodes.filter(
                  (n) => n.name.toLowerCase().includes(q) && keepsHere({ service: n.name }),
                )}
              />
            );
          }}
        </Panel>
        {showsUnmapped && (
          <section class="panel oh" aria-labelledby="unmapped">
            <header>
              <h2 id="unmapped">{l.data ? 'Other services' : 'All services'}</h2>
              {l.data && <span class="sub">no requests in this time range</span>}
            </header>
            <EntityTable entities={unmapped} />
          </section>
        )}
      </section>
      {l.data && chosen && <ServiceDrawer node={chosen} g={l.data} />}
    </div>
  );
}

function Table({ nodes }: { nodes: readonly Node[] }) {
  const sort = COLUMNS.find((c) => c.id === param('sort')) ?? COLUMNS[0]!,
    rows = nodes
      .filter((n) => n.kind !== 'user')
      .sort((a, b) => (sort.of(b) ?? -1) - (sort.of(a) ?? -1) || (a.name < b.name ? -1 : 1));
  if (!rows.length) return <Empty icon="check" title="No services match this name" />;
  return (
    <div class="tx">
      <table class="tbl services-t cards-s">
        <thead>
          <tr>
            <th scope="col">Service</th>
            {COLUMNS.map((c) => (
              <th
                key={c.id}
                scope="col"
                class="num"
                aria-sort={sort === c ? 'descending' : undefined}
              >
                <button type="button" class="th-b" onClick={() => setParams({ sort: c.id }, true)}>
                  {c.title}
                  {sort === c && <Ico n="down" s />}
                </button>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((n) => (
            <tr key={n.id} class="row-link" onClick={openRowLink}>
              <td>
                <span class="entity-name">
                  <a class="name" href={entityHref(entityOf(n))}>
                    <Mid text={n.name} />
                  </a>
                  <span class="faint cut">
                    {[KINDS[n.kind], scopeText(n)].filter(Boolean).join(' · ')}
                  </span>
                </span>{' '}
              </td>
              <td class="num" data-head="Requests">
                {rate(n)}
              </td>
              <Failed c={n} />
              <td class="num" data-head="p50">
                {lasting(n.p50_ms)}
              </td>
              <td class="num" data-head="p95">
                {lasting(n.p95_ms)}
              </td>
              <td class="num" data-head="p99">
                {lasting(n.p99_ms)}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
