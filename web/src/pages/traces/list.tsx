// Traces: what there is to filter by, durations over time, and the traces or spans that match.
import { useMemo, useState } from 'preact/hooks';
import {
  listSpans,
  listTraces,
  overviewOf,
  servicesSeen,
  type Overview,
  type Sort,
  type SpanRow,
  type TraceRow,
} from '../../api/traces.ts';
import { withBar } from '../../lib/trace/bar.ts';
import { conditionsOf } from '../../lib/trace/chips.ts';
import { gridRange } from '../../lib/trace/grid.ts';
import { type Listing, mergeLists } from '../../lib/trace/merge_lists.ts';
import { asksNumbers } from '../../lib/traceql.ts';
import { ago, clock, fullTime, type Range } from '../../lib/timespec.ts';
import { plural, whole } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { SearchProgress } from '../../parts/search_progress.tsx';
import { Seg } from '../../parts/seg.tsx';
import { ServiceAlarms } from '../../parts/service_alarms.tsx';
import { useAsk, type Loaded } from '../../state/live.ts';
import {
  briefly,
  HISTOGRAM_PRIORITY,
  queued,
  type Search,
  useScan,
  useSearch,
} from '../../state/search.ts';
import { dropFilters } from '../../state/filter.ts';
import { narrow } from '../../state/theme.ts';
import { live, range, serverNow, setAbsolute } from '../../state/time.ts';
import { chips, environment, href, param, setParams } from '../../state/url.ts';
import { coloursOf } from '../../state/service_colours.ts';
import { Fields } from './fields.tsx';
import { OpenFile } from './open_file.tsx';
import { HEIGHT, Picture } from './picture.tsx';
import { QueryBar, search } from './query_bar.tsx';
import { selectionOf, type Counted } from './selection.ts';
import { SpanTable, TraceTable } from '../../parts/trace_tables.tsx';

const ROWS = 50,
  ROWS_MOST = 1000;
type View = Counted | 'flame' | 'compare';
const VIEWS: readonly (readonly [View, string])[] = [
  ['traces', 'Traces'],
  ['spans', 'Spans'],
  ['flame', 'Flame graph'],
  ['compare', 'Compare'],
];

export function TraceList() {
  const r = range.value,
    own = param('q'),
    q = withBar(own, chips.value, environment.value),
    conditions = conditionsOf(own) ?? [],
    service = conditions.find((c) => c.key === 'service' && c.op === '=')?.value,
    numbers = asksNumbers(own),
    view = VIEWS.find(([v]) => v === param('view'))?.[0] ?? 'traces',
    of: Counted = (view === 'compare' ? param('of') : view) === 'spans' ? 'spans' : 'traces',
    sort = (param('sort') || 'newest') as Sort,
    limit = Math.min(ROWS_MOST, Number(param('limit')) || ROWS),
    widthPx = innerWidth - (narrow.value ? 60 : 500),
    grid = gridRange(r, widthPx, live.value),
    // Totals count only the selected range. The widened grid decides when they are refreshed: once per column.
    exact = gridRange({ fromMs: Math.round(r.fromMs), toMs: Math.round(r.toMs) }, widthPx, false),
    due = [grid.range.fromMs, grid.range.toMs, param('t')],
    about = [q, sort, limit].join(' '),
    // The longest of all are looked for as seldom as the picture is drawn: both read every trace.
    rangeWhenDue = useMemo(() => r, [about, view, ...due]),
    listed = sort === 'newest' ? r : rangeWhenDue,
    sliced = <Row extends TraceRow | SpanRow>(
      load: (slice: Range, s: AbortSignal) => Promise<Listing<Row>>,
    ) => ({
      range: listed,
      load,
      merge: (newer: Listing<Row>, older: Listing<Row>) => mergeLists(newer, older, sort, limit),
      isFull: (found: Listing<Row>) => sort === 'newest' && found.more,
    });
  const traces = useSearch(
      view === 'traces' && !numbers
        ? sliced((slice, s) =>
            listTraces({ q, range: slice, sort, limit }, s).then((x) => ({ ...x, rows: x.traces })),
          )
        : null,
      about,
    ),
    spans = useSearch(
      view === 'spans' && !numbers
        ? sliced((slice, s) =>
            listSpans({ q, range: slice, sort, limit }, s).then((x) => ({ ...x, rows: x.spans })),
          )
        : null,
      about,
    ),
    overview = useScan(
      numbers ? null : queued((s) => overviewOf({ q, of, ...exact }, s), HISTOGRAM_PRIORITY),
      [q, of, ...due],
      q,
    ).value,
    services = useAsk((s) => servicesSeen(r, s), [r.fromMs, r.toMs]).value.data ?? [],
    colours = coloursOf(services.map((s) => s.name)),
    selection = view === 'compare' ? selectionOf(overview.data, of) : null,
    l: Search<Listing<unknown>> = view === 'traces' ? traces : spans,
    shown = l.data?.rows.length ?? 0,
    o = overview.data,
    total = l.data?.total ?? (o && o.complete_from_ms <= o.from_ms ? o.count : undefined);
  return (
    <div class="page split tr">
      {!narrow.value && (
        <Fields q={numbers ? '' : q} conditions={conditions} colours={colours} range={r} />
      )}
      <div class="col">
        <div class="thead">
          <div class="head">
            <h1>Traces</h1>
            <Counts l={overview} of={of} range={r} />
            {service && <ServiceAlarms service={service} />}
            <span class="grow" />
            {!narrow.value && <OpenFile />}
          </div>
          <QueryBar services={services.map((s) => s.name)} />
        </div>
        {numbers ? (
          <LateNumbers q={q} />
        ) : (
          <>
            <div class={'tr-pic' + (overview.loading && !overview.data ? ' stale' : '')}>
              {overview.data && overview.data.count > 0 ? (
                <Picture
                  o={overview.data}
                  query={q}
                  columns={exact.columns}
                  of={of}
                  comparing={view === 'compare'}
                  selection={selection}
                />
              ) : (
                <div style={{ height: `${overview.data ? 0 : HEIGHT}px` }} />
              )}
            </div>
            <div class="tabs tr-tabs">
              <Seg
                label="Result view"
                value={view}
                options={VIEWS}
                onPick={(v) => setParams({ view: v === 'traces' ? undefined : v, sort: undefined })}
              />
              <span class="grow" />
              <span class="faint small" role="status">
                {l.data &&
                  !l.partial &&
                  shown > 0 &&
                  `${whole(shown)} of ${total ? whole(Math.max(shown, total)) : 'more'}, ${SORTED[sort] ?? ''}`}
              </span>
            </div>
            <SearchProgress search={l} />
            {view === 'flame' ? (
              <LateMerged q={q} range={grid.range} colours={colours} />
            ) : view === 'compare' ? (
              <LateDifferences
                q={q}
                of={of}
                range={grid.range}
                o={overview}
                selection={selection}
              />
            ) : l.idle ? null : (
              <div class={'tr-list' + (l.loading && l.data && !l.partial ? ' wait' : '')}>
                <Panel l={l} what="traces" rows={8}>
                  {() =>
                    !shown && l.partial ? (
                      <Empty icon="search" title="No matches so far" />
                    ) : !shown ? (
                      <Nothing q={q} range={r} />
                    ) : (
                      <>
                        {view === 'traces' ? (
                          <TraceTable rows={traces.data!.rows} sort={sort} colours={colours} />
                        ) : (
                          <SpanTable rows={spans.data!.rows} sort={sort} colours={colours} />
                        )}
                        {l.data!.more && (
                          <div class="more-row">
                            {limit < ROWS_MOST ? (
                              <button
                                type="button"
                                class="ctl sm"
                                onClick={() =>
                                  setParams({ limit: String(Math.min(ROWS_MOST, limit * 4)) }, true)
                                }
                              >
                                Show more
                              </button>
                            ) : (
                              <span class="faint small">
                                Showing the first {whole(ROWS_MOST)}. Add a filter or narrow the
                                time range to see others.
                              </span>
                            )}
                          </div>
                        )}
                      </>
                    )
                  }
                </Panel>
              </div>
            )}
          </>
        )}
      </div>
    </div>
  );
}

const LateNumbers = later(() => import('./numbers.tsx')),
  LateDifferences = later(() => import('./differences.tsx')),
  LateMerged = later(() => import('./merged.tsx'));

const SORTED: Record<Sort, string> = {
  newest: 'newest first',
  oldest: 'oldest first',
  duration: 'longest first',
  spans: 'most spans first',
  errors: 'most errors first',
};

const Counts = ({ l, of, range: r }: { l: Loaded<Overview>; of: Counted; range: Range }) => (
  <span class="sub" role="status">
    {l.data &&
      l.data.count > 0 &&
      `${plural(l.data.count, of === 'spans' ? 'span' : 'trace')}, ${whole(l.data.errors)} with errors`}
    {l.data &&
      l.data.complete_from_ms > r.fromMs + 1000 &&
      ` since ${clock(l.data.complete_from_ms, r.toMs, true)}; older data exceeds the scan limit`}
  </span>
);

/** Why there is nothing: filtered out, none in this time, or none ever. */
function Nothing({ q, range: r }: { q: string; range: Range }) {
  const [now] = useState(serverNow),
    newest = useAsk(
      briefly(
        async (s) =>
          (await listTraces({ q, range: { fromMs: 0, toMs: now }, limit: 1 }, s)).traces[0] ?? null,
      ),
      [q],
      q,
    ).value,
    t = newest.data;
  if (newest.loading) return <div class="empty" />;
  const jump = t && (
    <button
      type="button"
      class="ctl sm primary"
      onClick={() => {
        const half = (r.toMs - r.fromMs) / 2;
        setAbsolute(t.start_ms - half, t.start_ms + half);
      }}
    >
      Go to {clock(t.start_ms, now)}
    </button>
  );
  if (q)
    return (
      <Empty
        icon="filter"
        title="No matching traces"
        actions={
          <>
            {jump}
            <button
              type="button"
              class="ctl sm"
              onClick={() => {
                search('');
                dropFilters();
              }}
            >
              Clear filters
            </button>
          </>
        }
      >
        {t
          ? `The latest match started ${ago(t.start_ms, now)}, ${fullTime(t.start_ms)}.`
          : newest.error
            ? `Could not check for older matches: ${newest.error}`
            : 'There are no matches outside this time range either.'}
      </Empty>
    );
  if (newest.error) return <Empty icon="clock" title="No traces in this time range" />;
  if (t)
    return (
      <Empty icon="clock" title="No traces in this time range" actions={jump}>
        The latest trace started {ago(t.start_ms, now)}, {fullTime(t.start_ms)}.
      </Empty>
    );
  return (
    <Empty
      icon="traces"
      title="No traces yet"
      actions={
        <a class="ctl sm primary" href={href('/add', { tab: 'traces' })}>
          <Ico n="add" s />
          Send traces
        </a>
      }
    >
      A trace follows one request through your services and shows the time spent in each. Send
      traces with OpenTelemetry, Jaeger or Zipkin.
    </Empty>
  );
}
