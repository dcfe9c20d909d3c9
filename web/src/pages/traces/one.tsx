// One trace: what it was, where its time went, and everything that its spans say.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { getShape } from '../../api/traces.ts';
import { MiniMap } from '../../draw/minimap.tsx';
import type { Zoom } from '../../draw/waterfall.tsx';
import { arrange, type Trace } from '../../lib/trace/arrange.ts';
import { criticalPath, type CriticalPath } from '../../lib/trace/critical.ts';
import { ofShape, spansAltogether } from '../../lib/trace/shape.ts';
import type { TraceData } from '../../lib/trace/types.ts';
import { clock, fullTime } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { StateBadge } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk } from '../../state/live.ts';
import { frozenUrl } from '../../state/time.ts';
import { pageTitle } from '../../state/title.ts';
import { copy } from '../../state/toast.ts';
import { href, param, setParams } from '../../state/url.ts';
import { coloursOf } from '../../state/service_colours.ts';
import { readPart, WHOLE_MOST } from './read.ts';
import { Rank } from './rank.tsx';
import { Save } from './save.tsx';
import { useSpans } from './spans.tsx';

export function OneTrace({ id }: { id: string }) {
  const root = param('root'),
    l = useAsk((s) => readPart(id, root, s), [id, root]).value,
    part = l.data,
    altogether = useMemo(() => (part ? spansAltogether(part, root) : 0), [part]),
    more = part !== null && altogether > part.spans.length && altogether <= WHOLE_MOST,
    whole = useAsk(more ? async (s) => ofShape(await getShape(id, root, s), part) : null, [part])
      .value.data;
  // A span that somebody links to, somewhere in a trace that is read in parts.
  const far =
    !root &&
    altogether > WHOLE_MOST &&
    param('sel') &&
    !part?.spans.some((s) => s.id === param('sel'));
  useEffect(() => {
    if (far) setParams({ root: param('sel') }, true);
  }, [far]);
  if (part) return <TraceView data={more && whole ? whole : part} loading={more && !whole} />;
  return (
    <div class="page">
      <div class="head">
        <a class="faint" href={href('/traces')}>
          Traces
        </a>
        <span class="faint">/</span>
        <h1 class="cut">{id}</h1>
      </div>
      <section class="panel" aria-label="Trace">
        {l.status === 404 ? (
          <Empty
            icon="traces"
            title="Trace not found"
            actions={
              <a class="ctl sm" href={href('/traces')}>
                Search traces
              </a>
            }
          >
            The trace may be past retention, or its spans may not have arrived yet. Spans are sent
            when a request ends.
          </Empty>
        ) : l.error ? (
          <Fault l={l} what="this trace" />
        ) : (
          <Waiting rows={8} what="the trace" sinceMs={l.sinceMs} />
        )}
      </section>
    </div>
  );
}

// Beside the waterfall, which opens first.
const Drawer = later(() => import('./drawer.tsx')),
  FlameTab = later(() => import('./flame_tab.tsx')),
  GraphTab = later(() => import('./graph_tab.tsx')),
  LogsTab = later(() => import('./logs_tab.tsx')),
  Operations = later(() => import('./operations.tsx')),
  Related = later(() => import('./related.tsx'));

const TABS = [
  ['', 'Waterfall'],
  ['flame', 'Flame graph'],
  ['graph', 'Service map'],
  ['operations', 'Operations'],
  ['logs', 'Logs'],
  ['related', 'Related'],
] as const;

/** `file`: the name of the file that it comes from; the server does not know it. */
export function TraceView({
  data,
  file,
  loading = false,
}: {
  data: TraceData;
  file?: string;
  /** The other spans are on their way. */
  loading?: boolean;
}) {
  const asSent = param('times') === 'sent',
    t = useMemo(() => arrange(data, !asSent), [data, asSent]),
    path = useMemo(() => criticalPath(t), [t]),
    services = useMemo(() => [...new Set(t.services)], [t]),
    colours = coloursOf(services),
    [zoom, setZoom] = useState<Zoom>({ fromMs: 0, toMs: Math.max(1e-6, t.tookMs) }),
    selected = useMemo(() => t.spans.findIndex((s) => s.id === param('sel')), [t, param('sel')]),
    tab = param('tab'),
    root = t.spans[0],
    below = param('root'),
    // Of what is shown, with those that are not here.
    count = t.left ? spansAltogether(data, below) : t.spans.length,
    errors = t.left && !below && data.all ? data.all.errors : t.errors;
  useEffect(() => setZoom({ fromMs: 0, toMs: Math.max(1e-6, t.tookMs) }), [t]);
  useEffect(() => {
    pageTitle.value = root ? `${t.services[0]} ${root.name}` : 'Trace';
    return () => {
      pageTitle.value = '';
    };
  }, [t]);
  const select = (i: number): void =>
    setParams({ sel: i < 0 ? undefined : t.spans[i]!.id }, selected >= 0 && i >= 0);
  const arrows = (e: KeyboardEvent): void => {
    const d = e.key === 'ArrowRight' ? 1 : e.key === 'ArrowLeft' ? -1 : 0;
    if (!d) return;
    e.preventDefault();
    e.stopPropagation();
    const i = (TABS.findIndex(([k]) => k === tab) + d + TABS.length) % TABS.length;
    setParams({ tab: TABS[i]![0] || undefined }, true);
    (e.currentTarget as HTMLElement).querySelectorAll<HTMLElement>('[role=tab]')[i]?.focus();
  };
  const { tools, waterfall } = useSpans({
    shown: !tab,
    stored: !file,
    t,
    path,
    colours,
    zoom,
    setZoom,
    selected,
    select,
  });
  if (!root) return <Empty icon="traces" title="This trace has no spans" />;
  return (
    <div class="page split trace">
      <section class="col" aria-label="Trace">
        <div class="thead">
          <div class="head">
            <a class="faint" href={href('/traces', { q: param('q') || undefined })}>
              Traces
            </a>
            <span class="faint">/</span>
            <h1 class="cut" title={`${t.services[0]} ${root.name}`}>
              {t.services[0]} <span class="dim wn">{root.name}</span>
            </h1>
            <button
              type="button"
              class="chip mono hide-s"
              title={`Copy trace ID ${t.id}`}
              onClick={() => void copy(t.id, 'ID')}
            >
              {t.id.length > 20 ? `${t.id.slice(0, 8)}…${t.id.slice(-7)}` : t.id}
            </button>
            {errors > 0 && <StateBadge s="alarm" word={plural(errors, 'error')} />}
            <span class="grow" />
            {file ? (
              <>
                <span class="faint small cut">from {file}, not stored</span>
                <Save id={t.id} title={`${t.services[0]} ${root.name}`} file={data} />
              </>
            ) : (
              <Tools id={t.id} title={`${t.services[0]} ${root.name}`} />
            )}
          </div>
          <Facts t={t} path={path} services={services.length} spans={count} stored={!file} />
        </div>
        <Warnings t={t} asSent={asSent} />
        <PartOf t={t} count={count} loading={loading} />
        <div class="tr-mm">
          <MiniMap t={t} colours={colours} zoom={zoom} onZoom={setZoom} />
        </div>
        <div class="tr-bar">
          <div class="tabs" role="tablist" aria-label="Trace views" onKeyDown={arrows}>
            {TABS.map(([k, title]) => (
              <button
                type="button"
                key={k}
                role="tab"
                id={'tt-' + (k || 'waterfall')}
                aria-selected={tab === k}
                aria-controls="tt"
                tabIndex={tab === k ? 0 : -1}
                onClick={() => setParams({ tab: k || undefined }, true)}
              >
                {title}
              </button>
            ))}
          </div>
          {!tab && tools}
        </div>
        <div class="tt" id="tt" role="tabpanel" aria-labelledby={'tt-' + (tab || 'waterfall')}>
          {tab === 'flame' ? (
            <FlameTab t={t} colours={colours} onOpen={select} />
          ) : tab === 'graph' ? (
            <GraphTab t={t} onOpen={select} />
          ) : tab === 'logs' ? (
            <LogsTab t={t} stored={!file} colours={colours} onOpen={select} />
          ) : tab === 'operations' ? (
            <Operations t={t} colours={colours} onOpen={select} />
          ) : tab === 'related' ? (
            <Related t={t} stored={!file} />
          ) : (
            waterfall
          )}
        </div>
        <div class="wlegend legend">
          {services.slice(0, LEGEND_MOST).map((s) => (
            <span key={s} class="lg">
              <span class={'sw s' + (colours.get(s) || 8)} />
              {s}
            </span>
          ))}
          {services.length > LEGEND_MOST && (
            <span class="faint">and {services.length - LEGEND_MOST} more</span>
          )}
          <span class="grow" />
          {tab === '' && (
            <span class="lg">
              <i class="cp" />
              critical path
            </span>
          )}
        </div>
      </section>
      {selected >= 0 && (
        <Drawer
          t={t}
          data={data}
          i={selected}
          colours={colours}
          stored={!file}
          onClose={() => select(-1)}
        />
      )}
    </div>
  );
}
const LEGEND_MOST = 10;

function Tools({ id, title }: { id: string; title: string }) {
  return (
    <>
      <Save id={id} title={title} />
      <button type="button" class="ctl sm hide-s" onClick={() => void copy(frozenUrl(), 'Link')}>
        <Ico n="share" s />
        Share
      </button>
      <button
        type="button"
        class="ctl sm"
        title="Choose a similar trace to compare with"
        onClick={() => setParams({ tab: 'related' })}
      >
        Compare with…
      </button>
    </>
  );
}

const Fact = ({ name, big, more }: { name: string; big: string; more?: string }) => (
  <div class={more ? 'hide-s' : ''}>
    <span class="label">{name}</span>
    <span>
      <b>{big}</b>
      {more && <span class="faint small"> {more}</span>}
    </span>
  </div>
);

function Facts({
  t,
  path,
  services,
  spans,
  stored,
}: {
  t: Trace;
  path: CriticalPath;
  services: number;
  spans: number;
  stored: boolean;
}) {
  const [top] = path.services,
    all = path.services.reduce((sum, [, ms]) => sum + ms, 0);
  return (
    <div class="facts">
      <Fact name="Duration" big={fmt(t.tookMs, 'milliseconds')} />
      <div title={fullTime(t.startMs)}>
        <span class="label">Started</span>
        <b>{startOf(t.startMs)}</b>
      </div>
      <Fact name="Spans" big={whole(spans)} />
      <Fact name="Services" big={whole(services)} />
      {top && all > 0 && services > 1 && !t.left && (
        <Fact
          name="Critical path"
          big={fmt(top[1], 'milliseconds')}
          more={`in ${top[0]}, ${Math.round((top[1] / all) * 100)} %`}
        />
      )}
      {stored && !param('root') && <Rank t={t} />}
    </div>
  );
}
/** With the date when it was not today. */
const startOf = (ms: number): string =>
  `${clock(ms, Date.now(), true)}.${String(Math.floor(((ms % 1000) + 1000) % 1000)).padStart(3, '0')}`;

/** What is shown when it is not the whole trace. */
function PartOf({ t, count, loading }: { t: Trace; count: number; loading: boolean }) {
  const below = param('root');
  if (!below && (loading || !t.left)) return null;
  return (
    <div class="tr-warn quiet" role="status">
      <Ico n="filter" s />
      <span>
        {below && `Showing the subtree of ${t.spans[0]?.name ?? 'one span'}. `}
        {t.left &&
          !loading &&
          `Showing the top ${whole(t.spans.length)} of ${whole(count)} spans; click +N to load a subtree.`}
      </span>
      {below && (
        <button
          type="button"
          class="ctl sm"
          onClick={() => setParams({ root: undefined, sel: undefined })}
        >
          Show full trace
        </button>
      )}
    </div>
  );
}

function Warnings({ t, asSent }: { t: Trace; asSent: boolean }) {
  const { skew, orphans } = t;
  if (!skew.spans && !orphans.length) return null;
  return (
    <div class="tr-warn" role="status">
      <Ico n="alert" s />
      <span>
        {skew.spans > 0 &&
          `Clock skew: ${plural(skew.spans, 'span')} ${skew.spans === 1 ? 'starts before its parent span' : 'start before their parent spans'} by up to ${fmt(skew.mostMs, 'milliseconds')}. `}
        {orphans.length > 0 &&
          `${plural(orphans.length, 'span')} ${orphans.length === 1 ? 'has a missing parent' : 'have missing parents'}. `}
        {asSent ? 'Showing original times.' : skew.spans ? 'Showing adjusted times.' : ''}
      </span>
      <button
        type="button"
        class="ctl sm"
        onClick={() => setParams({ times: asSent ? undefined : 'sent' }, true)}
      >
        {asSent ? 'Adjust clock skew' : 'Show original times'}
      </button>
    </div>
  );
}
