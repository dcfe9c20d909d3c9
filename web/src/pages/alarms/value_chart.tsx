// The value of an alarm over the range, its limit, and when it was in ALARM.
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { AlarmDetail } from '../../api/alarms.ts';
import type { Monitor } from '../../api/definitions.ts';
import { RANGE_QUERY, type QueryLanguage } from '../../api/languages.ts';
import { Chart, type Shade } from '../../draw/chart.tsx';
import { isBurnRate, timesInAlarm, unitWord } from '../../lib/alarm_words.ts';
import { Colours } from '../../lib/color.ts';
import { splitCondition } from '../../lib/parse/condition.ts';
import { metricsOf } from '../../lib/parse/promql.ts';
import type { Stretch } from '../../lib/samples.ts';
import { keyOf, shortName, tellingLabels } from '../../lib/series.ts';
import { ALL_SHOWN, effective, isShown, single } from '../../lib/shown.ts';
import { unitFromQuery } from '../../lib/query_unit.ts';
import { unitFromWord, type Unit } from '../../lib/units.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { LegendList, type LegendEntry } from '../../parts/legend.tsx';
import { Strip, useWidth } from '../../parts/strip.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { unitOf } from '../../state/catalog.ts';
import { EventMarkers, useQueryMarkers } from '../../state/markers.tsx';
import { now, range, setAbsolute, setRange } from '../../state/time.ts';
import { useRange } from '../../state/query.ts';
import { href, param, place } from '../../state/url.ts';
import { MonitorChart, queryOfMonitor } from './monitor_chart.tsx';

const NEAR_MS = 3_600_000,
  HEIGHT = 172,
  DRAWN_MOST = 8;
const PAGE = {
  promql: ['/metrics', 'Metrics'],
  traceql: ['/traces', 'Traces'],
  logql: ['/logs', 'Logs'],
} as const;
/** The page that shows what a chart of an alarm asks. */
export const pageOf = (
  c: { query: string; language?: QueryLanguage },
  t?: string,
): { to: string; name: string } => {
  const [path, name] = PAGE[c.language ?? 'promql'];
  return { to: href(path, { q: c.query, t }), name };
};
/** What the value is called: its metric, where it is one. */
export const nameOfValue = (c: AlarmDetail['chart']): string | undefined =>
  c && (c.language ?? 'promql') === 'promql' && new Set(metricsOf(c.query)).size === 1
    ? metricsOf(c.query)[0]?.concat(c.query.includes('count_over_time(') ? ' samples' : '')
    : undefined;
export const chartUnit = (query: string, word?: string | null): Unit =>
  unitFromWord(word ?? undefined) ?? unitFromQuery(splitCondition(query)?.query ?? query, unitOf);

/** Unless a time range is selected, a recent incident is shown in the last 1 or 6 hours. 0 is the whole range. */
function recentMs(a: AlarmDetail['alarm'], firedMs: number | null): number {
  const beganMs = a.state === 'ALARM' || a.pending ? (a.pending ?? a).since_ms : firedMs;
  if (param('t') || beganMs == null) return 0;
  const ageMs = now.value - beganMs;
  return [NEAR_MS, 6 * NEAR_MS].find((ms) => ageMs < ms / 2) ?? 0;
}

const shadesOf = (segs: readonly Stretch[]): Shade[] =>
  segs
    .filter((s) => s.state === 'alarm')
    .map((s) => ({ fromMs: s.fromMs, toMs: s.toMs, token: 'alarm' }));

export function ValueChart({
  d,
  monitor,
  firedMs,
  segs,
}: {
  d: AlarmDetail;
  /** See `useMonitorOf`. */
  monitor: Monitor | null | undefined;
  firedMs: number | null;
  segs: readonly Stretch[];
}) {
  const q = d.chart?.query ?? '',
    source = monitor ? queryOfMonitor(monitor) : d.chart,
    isBurn = isBurnRate(d.definition),
    lastMs = recentMs(d.alarm, firedMs),
    r = lastMs ? { fromMs: range.value.toMs - lastMs, toMs: range.value.toMs } : range.value,
    shown = segs.flatMap((s) =>
      s.toMs > r.fromMs ? [{ ...s, fromMs: Math.max(s.fromMs, r.fromMs) }] : [],
    );
  return (
    <section class="panel" aria-labelledby="vl">
      <header class="wrap-h">
        <h2 id="vl">
          {isBurn
            ? 'Error ratio while the condition is met'
            : `Value and ${monitor ? 'expected range' : 'threshold'}`}
        </h2>
        <span class="sub mono">
          {isBurn || monitor || d.definition?.indicator
            ? ''
            : (nameOfValue(d.chart) ?? d.metrics[0]?.name ?? '')}
        </span>
        <span class="r">
          {lastMs > 0 && (
            <a
              class="link small"
              href={href(place.value.path, { ...place.value.params, t: 'now-24h..now' })}
            >
              Show 24 hours
            </a>
          )}
          {source && (
            <a class="link small" href={pageOf(source).to}>
              Open in {pageOf(source).name}
            </a>
          )}
        </span>
      </header>
      {monitor === undefined ? (
        <Waiting rows={4} what="the values" sinceMs={0} />
      ) : monitor ? (
        <EventMarkers entity={d.alarm.entity}>
          <MonitorChart
            monitor={monitor}
            labels={d.alarm.labels}
            shades={shadesOf(segs)}
            lastMs={lastMs}
          />
        </EventMarkers>
      ) : q ? (
        <EventMarkers entity={d.alarm.entity}>
          <QueryChart
            query={q}
            language={d.chart!.language}
            limit={isBurn ? null : d.chart!.threshold}
            unit={chartUnit(q, unitWord(d.alarm))}
            segs={segs}
            title={`Value of ${d.alarm.name}`}
            lastMs={lastMs}
          />
        </EventMarkers>
      ) : (
        <Empty icon="metrics" title="No chart for this alarm">
          It comes from a rule file or an external system, or it has multiple conditions.
        </Empty>
      )}
      <div class="dstrip">
        <Strip
          segs={shown}
          fromMs={r.fromMs}
          toMs={r.toMs}
          label={`States from ${new Date(r.fromMs).toLocaleString()}: ${timesInAlarm(shown)}`}
          h={14}
        />
      </div>
    </section>
  );
}

/** A query as lines with a limit and shades; shared by the detail and the editor. */
export function QueryChart({
  query,
  language = 'promql',
  limit,
  unit,
  segs,
  title,
  height = HEIGHT,
  lastMs = 0,
}: {
  query: string;
  language?: QueryLanguage;
  limit: number | null;
  unit: Unit;
  segs: readonly Stretch[];
  title: string;
  height?: number;
  /** Shows only this much of the end of the time range. */
  lastMs?: number;
}) {
  const [box, width] = useWidth<HTMLDivElement>(),
    [chosen, setChosen] = useState(ALL_SHOWN),
    [near, setNear] = useState(''),
    close = near === query,
    { l, again } = useRange(query, width || 600, close ? NEAR_MS : lastMs, RANGE_QUERY[language]),
    data = l.data,
    markers = useQueryMarkers([query]),
    span = lastMs || range.value.toMs - range.value.fromMs;
  // A server that has just begun has nothing at the steps of a day: the end of it is shown then, and said to be.
  useEffect(() => {
    if (data && data.query === query && !data.m.series.length && span > NEAR_MS && !close)
      setNear(query);
  }, [data]);
  const prepared = useMemo(() => {
    if (!data) return null;
    const series = data.m.series.slice(0, DRAWN_MOST),
      { differ } = tellingLabels(series.map((s) => s.labels));
    const keys = series.map((s) => keyOf(s.labels)),
      colours = new Colours().assign(keys);
    return {
      m: { ...data.m, series },
      entries: series.map((s, i): LegendEntry => ({
        key: keys[i]!,
        name: shortName(s.labels, differ),
        labels: s.labels,
        colour: colours[i]!,
      })),
      hidden: data.m.series.length - series.length,
    };
  }, [data]);
  // What is drawn: the axis follows it.
  const choice = effective(chosen, prepared?.entries.map((e) => e.key) ?? []),
    drawn = useMemo(() => {
      const on = (i: number): boolean => isShown(choice, prepared!.entries[i]!.key);
      return (
        prepared && {
          m: { ...prepared.m, series: prepared.m.series.filter((_, i) => on(i)) },
          entries: prepared.entries.filter((_, i) => on(i)),
        }
      );
    }, [prepared, choice]);
  const limits = useMemo(
    () => (limit == null ? [] : [{ value: limit, token: 'alarm', word: 'threshold' }]),
    [limit],
  );
  const shades = useMemo(() => shadesOf(segs), [segs]);
  return (
    <div ref={box} class={'vchart' + (l.loading && data && data.query !== query ? ' stale' : '')}>
      {l.error && (!data || data.query !== query) ? (
        <Fault l={l} what="the values" again={again} />
      ) : !prepared || !drawn || !data ? (
        <Waiting rows={4} what="the values" sinceMs={l.sinceMs} />
      ) : !prepared.m.series.length && !close && span > NEAR_MS ? (
        <Waiting rows={4} what="the values" sinceMs={l.sinceMs} />
      ) : !prepared.m.series.length ? (
        <Empty
          icon="clock"
          title="No data in this time range"
          actions={
            <button
              type="button"
              class="ctl sm"
              onClick={() => setRange({ from: 'now-7d', to: 'now' })}
            >
              Last 7 days
            </button>
          }
        />
      ) : (
        <>
          <Chart
            m={drawn.m}
            names={drawn.entries.map((e) => e.name)}
            colours={drawn.entries.map((e) => e.colour)}
            unit={unit}
            fromMs={data.fromMs}
            toMs={data.toMs}
            height={height}
            draw={prepared.m.series.length === 1 ? 'area' : 'lines'}
            limits={limits}
            shades={shades}
            markers={markers}
            chosen={-1}
            onChoose={(i) => {
              if (i >= 0) setChosen(single(choice, drawn.entries[i]!.key));
            }}
            queries={[{ query, language }]}
            onZoom={(a, b) => {
              if (b - a > 2000) setAbsolute(a, Math.min(b, now.value));
            }}
            onBack={() => setRange({ from: 'now-1d', to: 'now' })}
            title={title}
          />
          {prepared.entries.length > 1 && (
            <LegendList entries={prepared.entries} choice={choice} onChoose={setChosen} />
          )}
          {close && <p class="note">Showing the last hour; there is no older data.</p>}
          {prepared.hidden > 0 && (
            <p class="note">
              Showing {DRAWN_MOST} of {data.m.series.length} series.
            </p>
          )}
        </>
      )}
    </div>
  );
}
