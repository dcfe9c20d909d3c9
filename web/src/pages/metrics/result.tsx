// The chart of the answer, its four views, and the legend table below it.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Chart } from '../../draw/chart.tsx';
import { HeatMap } from '../../draw/heat.tsx';
import { TakeAway } from '../../draw/take_away.tsx';
import { seriesSheet } from '../../lib/csv.ts';
import { fmt } from '../../lib/units.ts';
import { Colours } from '../../lib/color.ts';
import { heatOfNative } from '../../lib/heat.ts';
import { metricsOf } from '../../lib/parse/promql.ts';
import { keyOf, seriesNames, summarize, tellingLabels } from '../../lib/series.ts';
import { effective, isShown, single, type Choice } from '../../lib/shown.ts';
import { clock, fullTime } from '../../lib/timespec.ts';
import { unitFromQuery } from '../../lib/query_unit.ts';
import { plural } from '../../lib/units.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Pop } from '../../parts/pop.tsx';
import { Seg } from '../../parts/seg.tsx';
import { useWidth } from '../../parts/strip.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useQueryMarkers } from '../../state/markers.tsx';
import { metricOf, unitOf } from '../../state/catalog.ts';
import { asTables } from '../../state/keyboard.ts';
import { now, range, setAbsolute, setRange, spec } from '../../state/time.ts';
import type { RangeSpec } from '../../lib/timespec.ts';
import { go, href, param, setParams } from '../../state/url.ts';
import { useBellOf } from './bell.ts';
import { ExampleTraces, useExamples } from './examples.tsx';
import { Legend } from './legend.tsx';
import { Pin } from '../../parts/pin.tsx';
import type { RangeState } from '../../state/query.ts';
import type { Reference } from './related.tsx';

const DRAWN_MOST = 20,
  HEIGHT = 270,
  HEIGHT_NARROW = 210;
type View = 'lines' | 'stacked' | 'heatmap' | 'table';
const zoomedFrom: RangeSpec[] = [];

export function Result({
  query,
  result,
  onWidth,
  brush,
  onBrush,
  onReference,
}: {
  query: string;
  result: RangeState;
  onWidth: (w: number) => void;
  brush: { fromMs: number; toMs: number } | null;
  onBrush: (b: { fromMs: number; toMs: number } | null) => void;
  onReference: (r: Reference | null) => void;
}) {
  const [box, width] = useWidth<HTMLDivElement>(),
    body = useRef<HTMLDivElement>(null),
    [taking, setTaking] = useState(false),
    palette = useRef(new Colours());
  useEffect(() => {
    if (width) onWidth(width);
  }, [width]);
  const l = result.l,
    answer = l.data,
    view = (
      ['stacked', 'heatmap', 'table'].includes(param('view')) ? param('view') : 'lines'
    ) as View;
  const shown = asTables.value ? 'table' : view;
  const unit = unitFromQuery(answer?.query ?? query, unitOf);
  const prepared = useMemo(() => {
    if (!answer) return null;
    const series = answer.m.series,
      order = series
        .map((s, i) => ({ i, top: summarize(s.values).max ?? -Infinity }))
        .sort((a, b) => b.top - a.top)
        .map((o) => o.i);
    const keys = series.map((s) => keyOf(s.labels)),
      colours = new Array<number>(series.length).fill(0);
    // The highest choose their colours first; what is beyond eight is stone.
    const ranked = order.slice(0, DRAWN_MOST);
    palette.current.assign(ranked.map((i) => keys[i]!)).forEach((c, j) => {
      colours[ranked[j]!] = c;
    });
    return {
      order,
      keys: keys.map(shortKey),
      colours,
      names: seriesNames(series),
      ...tellingLabels(series.map((s) => s.labels)),
    };
  }, [answer]);
  const sel = param('sel'),
    hide = param('hide');
  const choice = effective(
      { only: sel.split(',').filter(Boolean), hidden: hide.split(',').filter(Boolean) },
      prepared?.keys ?? [],
    ),
    choose = (c: Choice): void =>
      setParams(
        { sel: c.only.join(',') || undefined, hide: c.hidden.join(',') || undefined },
        true,
      );
  const drawing = useMemo(() => {
    if (!answer || !prepared) return null;
    const open = prepared.order.filter((i) => isShown(choice, prepared.keys[i]!)),
      drawn = open.slice(0, DRAWN_MOST).sort((a, b) => a - b);
    return {
      drawn,
      sub: { ...answer.m, series: drawn.map((i) => answer.m.series[i]!) },
      names: drawn.map((i) => prepared.names[i]!),
      colours: drawn.map((i) => prepared.colours[i]!),
      left: open.length - drawn.length,
    };
  }, [answer, prepared, sel, hide]);
  useEffect(() => {
    if (!answer || !prepared || !answer.m.series.length) {
      onReference(null);
      return;
    }
    // The highest of what is drawn speaks for the chart.
    const i = prepared.order.find((k) => isShown(choice, prepared.keys[k]!)) ?? 0;
    onReference({
      name: prepared.names[i]!,
      query: answer.query,
      m: answer.m,
      values: answer.m.series[i]!.values,
      metrics: metricsOf(answer.query),
    });
  }, [answer, sel, hide]);

  const zoom = (a: number, b: number): void => {
    if (b - a < 2000) return;
    zoomedFrom.push(spec.value);
    setAbsolute(a, Math.min(b, now.value));
  };
  const back = (): void => {
    const s = zoomedFrom.pop();
    if (s) setRange(s);
  };
  const title = metricsOf(query)[0] ?? 'Result',
    examples = useExamples(answer, drawing?.sub ?? null, width),
    markers = useQueryMarkers([answer?.query ?? '']);
  const native = useMemo(
    () =>
      answer?.native
        ? heatOfNative(answer.histograms, answer.m.timesMs, answer.m.stepMs, (v) =>
            fmt(v, unitOf(title)),
          )
        : null,
    [answer],
  );
  const belled = param('bell') === '1',
    bell = useBellOf(query, belled, range.value.fromMs, range.value.toMs).data;
  const by = prepared?.differ.filter((d) => d !== '__name__') ?? [];
  const free = param('free') === '1',
    names = new Set(answer?.m.series.map((s) => s.labels['__name__'])),
    help = metricOf(title)?.help ?? '';

  return (
    <section class="panel rel" aria-labelledby="res">
      <header class="wrap-h">
        <h2 id="res" class="cut">
          {names.size > 1 ? `${names.size} metrics` : title}
        </h2>
        <span class="sub" title={help}>
          {answer && answer.m.series.length > 0
            ? by.length && answer.m.series.length > 1
              ? 'by ' + by.slice(0, 4).join(', ')
              : prepared
                ? Object.entries(answer.m.series[0]!.labels)
                    .filter(([k]) => k !== '__name__')
                    .slice(0, 3)
                    .map(([k, v]) => `${k}=${v}`)
                    .join(' ')
                : ''
            : ''}
          {help && ` · ${help}`}
        </span>
        {answer && (
          <span class="paper">
            {fullTime(answer.fromMs)} to {fullTime(answer.toMs)}
          </span>
        )}
        <span class="r">
          {brush && (
            <>
              <button
                type="button"
                class="ctl sm"
                onClick={() => {
                  zoom(brush.fromMs, brush.toMs);
                  onBrush(null);
                }}
              >
                Zoom to {clock(brush.fromMs, now.value)} – {clock(brush.toMs, now.value)}
              </button>
              <button
                type="button"
                class="ctl sm ghost icon"
                aria-label="Clear selection"
                onClick={() => onBrush(null)}
              >
                <Ico n="x" s />
              </button>
            </>
          )}
          {!brush && (view === 'lines' || view === 'table') && (
            <button
              type="button"
              class={'ctl sm ghost opt' + (free ? ' on' : '')}
              aria-pressed={free}
              title="Fit the Y axis to the data instead of starting at zero"
              onClick={() => setParams({ free: free ? undefined : '1' }, true)}
            >
              Fit Y axis
            </button>
          )}
          <Seg
            label="View"
            value={view}
            options={
              [
                ['lines', 'Lines'],
                ['stacked', 'Stacked'],
                ['heatmap', 'Heatmap'],
                ['table', 'Table'],
              ] as const
            }
            onPick={(v) => {
              asTables.value = false;
              setParams({ view: v === 'lines' ? undefined : v });
            }}
          />
          <button
            type="button"
            class={'ctl sm ghost icon opt' + (belled ? ' on' : '')}
            aria-pressed={belled}
            aria-label="Show alarm periods and thresholds"
            title={
              belled && bell
                ? `${plural(bell.definitions, 'alarm definition uses', 'alarm definitions use')} this metric`
                : 'Shade firing periods and draw thresholds'
            }
            onClick={() => setParams({ bell: belled ? undefined : '1' }, true)}
          >
            <Ico n="alert" s />
          </button>
          <a
            class="ctl sm opt"
            href={href('/alarms/new', { q: query, name: title === 'Result' ? undefined : title })}
            title="Create an alarm from this query"
          >
            <Ico n="alarms" s />
            Alarm on this
          </a>
          <Pin query={query} view={view} title={title === 'Result' ? '' : title} />
          <span class="anchor">
            <button
              type="button"
              class="ctl sm ghost icon opt"
              aria-label="Copy or save this chart"
              title="Copy values, or save as CSV or PNG"
              aria-haspopup="dialog"
              aria-expanded={taking}
              disabled={!answer}
              onClick={() => setTaking(!taking)}
            >
              <Ico n="download" s />
            </button>
            {taking && answer && (
              <Pop label="Copy or save" onClose={() => setTaking(false)} right>
                <TakeAway
                  title={title}
                  sheet={() => seriesSheet(answer.m)}
                  chart={() => (shown === 'table' ? null : body.current)}
                  text={() => ({
                    title: query,
                    sub: `${fullTime(answer.fromMs)} to ${fullTime(answer.toMs)}`,
                    legend: drawing!.names.map((name, i) => ({
                      name,
                      colour: drawing!.colours[i]!,
                    })),
                  })}
                  onDone={() => setTaking(false)}
                />
              </Pop>
            )}
          </span>
        </span>
      </header>
      <div
        ref={box}
        class={'res-body' + (l.loading && answer && answer.query !== query ? ' stale' : '')}
      >
        {l.error &&
          (answer && answer.query === query ? (
            <p class="stale-note" role="alert">
              Refresh failed: {l.error}
            </p>
          ) : null)}
        {l.error && !(answer && answer.query === query) ? (
          <Fault l={l} what="this query" again={result.again} />
        ) : !query ? (
          <Empty icon="metrics" title="No query yet">
            Select a metric on the left, or enter a query above.
          </Empty>
        ) : !answer ? (
          l.loading ? (
            <Waiting rows={5} what="the query result" sinceMs={l.sinceMs} stop={result.stop} />
          ) : (
            <Empty
              icon="stop"
              title="Stopped"
              actions={
                <button type="button" class="ctl sm" onClick={result.again}>
                  Run again
                </button>
              }
            />
          )
        ) : answer.m.series.length === 0 && !(shown === 'heatmap' && native) ? (
          <>
            <Notes notes={answer.m.notes} />
            <NoSeries query={answer.query} native={answer.native} />
          </>
        ) : (
          <>
            <Notes notes={answer.m.notes} />
            {answer.native > 0 && shown !== 'heatmap' && (
              <p class="stale-note">
                {plural(
                  answer.native,
                  'series is a native histogram',
                  'series are native histograms',
                )}
                ; use histogram_quantile() to plot them, or show them as a heatmap.
              </p>
            )}
            <div ref={body}>
              {shown === 'heatmap' ? (
                <HeatMap
                  m={answer.m}
                  native={native}
                  queries={[{ query: answer.query }]}
                  unit={unit}
                  bucketUnit={unitOf(title.replace(/_bucket$/, ''))}
                  fromMs={answer.fromMs}
                  toMs={answer.toMs}
                  height={HEIGHT}
                  title={title}
                />
              ) : shown === 'table' ? null : (
                <Chart
                  m={drawing!.sub}
                  names={drawing!.names}
                  colours={drawing!.colours}
                  unit={unit}
                  fromMs={answer.fromMs}
                  toMs={answer.toMs}
                  height={width < 500 ? HEIGHT_NARROW : HEIGHT}
                  stacked={shown === 'stacked'}
                  free={free}
                  limits={belled ? bell?.limits : undefined}
                  shades={belled ? bell?.shades : undefined}
                  chosen={-1}
                  onChoose={(i) => {
                    if (i >= 0) choose(single(choice, prepared!.keys[drawing!.drawn[i]!]!));
                  }}
                  brush={brush}
                  onBrush={onBrush}
                  onZoom={zoom}
                  onBack={back}
                  title={title}
                  markers={markers}
                  queries={[{ query: answer.query }]}
                  marks={shown === 'lines' ? examples : undefined}
                  onMark={(x) => go('/traces/' + x.trace, { sel: x.span || undefined })}
                />
              )}
            </div>
            {shown === 'lines' && (
              <ExampleTraces
                marks={examples}
                unit={unitOf(title.replace(/_(bucket|count|sum)$/, ''))}
              />
            )}
            {drawing!.left > 0 && shown !== 'table' && shown !== 'heatmap' && (
              <p class="note">
                Showing the top {DRAWN_MOST} of{' '}
                {plural(drawing!.left + DRAWN_MOST, 'series', 'series')}; the table lists all of
                them.
              </p>
            )}
            {answer.m.series.length > 0 && (
              <Legend
                m={answer.m}
                names={prepared!.names}
                keys={prepared!.keys}
                colours={prepared!.colours}
                differ={prepared!.differ}
                unit={unit}
                choice={choice}
                onChoose={choose}
                all={shown === 'table'}
              />
            )}
          </>
        )}
      </div>
    </section>
  );
}

function NoSeries({ query, native }: { query: string; native: number }) {
  const r = range.value;
  if (native)
    return (
      <Empty
        icon="metrics"
        title={`${plural(native, 'series is', 'series are')} native histograms`}
        actions={
          <button
            type="button"
            class="ctl sm primary"
            onClick={() => setParams({ view: 'heatmap' })}
          >
            Show as a heatmap
          </button>
        }
      >
        Or compute a quantile: histogram_quantile(0.95, …).
      </Empty>
    );
  return (
    <Empty
      icon="clock"
      title={`No data between ${clock(r.fromMs, now.value)} and ${clock(r.toMs, now.value)}`}
      actions={
        <>
          <button
            type="button"
            class="ctl sm primary"
            onClick={() => setRange({ from: 'now-1d', to: 'now' })}
          >
            Last 24 hours
          </button>
          <button
            type="button"
            class="ctl sm"
            onClick={() => setRange({ from: 'now-7d', to: 'now' })}
          >
            Last 7 days
          </button>
        </>
      }
    >
      The query is valid but returned no data in this time range.{' '}
      {/\[\d+[sm]\]/.test(query) ? 'rate() needs at least two samples in its window.' : ''}
    </Empty>
  );
}

export const shortKey = (key: string): string => {
  let h = 5381;
  for (let i = 0; i < key.length; i++) h = (Math.imul(h, 33) ^ key.charCodeAt(i)) >>> 0;
  return h.toString(36);
};

const Notes = ({ notes }: { notes: readonly string[] }) => (
  <>
    {notes.map((n, i) => (
      <p class="stale-note" key={i}>
        {n}
      </p>
    ))}
  </>
);
