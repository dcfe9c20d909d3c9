// A series of an anomaly monitor's query, with the expected range that the monitor recorded.
import { useMemo, useState } from 'preact/hooks';
import type { AlarmDetail } from '../../api/alarms.ts';
import {
  listMonitors,
  previewMonitor,
  type BandPreview,
  type Monitor,
} from '../../api/definitions.ts';
import { RANGE_QUERY } from '../../api/languages.ts';
import { queryRange } from '../../api/prom.ts';
import { Chart, type Shade } from '../../draw/chart.tsx';
import { nearest } from '../../draw/mini.tsx';
import { metricsOf, quote } from '../../lib/parse/promql.ts';
import { keyOf, label, seriesNames, type Labels, type Matrix } from '../../lib/series.ts';
import { clock, type Range } from '../../lib/timespec.ts';
import { asksNumbers } from '../../lib/traceql.ts';
import { Choose } from '../../parts/choose.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { useWidth } from '../../parts/strip.tsx';
import { useAsk } from '../../state/live.ts';
import { useRange } from '../../state/query.ts';
import { setAbsolute, setRange } from '../../state/time.ts';
import { monitorUnit } from './anomaly_backtest.tsx';
import { isResultOf } from './anomaly_settings.ts';

const HEIGHT = 172,
  DEFAULT_STEP_MS = 60_000,
  HOUR_MS = 3_600_000,
  BACKTEST_MS_MAX = 7 * 24 * HOUR_MS,
  BOUNDS = ['belfry_anomaly_lower', 'belfry_anomaly_upper'] as const;

export const queryOfMonitor = ({ query, language }: Monitor) =>
  ({
    query,
    language: language === 'logql' ? 'logql' : asksNumbers(query) ? 'traceql' : 'promql',
  }) as const;

/** The monitor whose results an alarm evaluates: null if there is none, and undefined while it loads. */
export function useMonitorOf(d: AlarmDetail | null): Monitor | null | undefined {
  const isAnomaly = metricsOf(d?.chart?.query ?? '').includes('belfry_anomaly_level'),
    l = useAsk(isAnomaly ? listMonitors : null, [isAnomaly, d?.alarm.id]).value;
  if (isAnomaly && !l.data && !l.error) return undefined;
  return (isAnomaly && l.data?.find((m) => m.name === label(d!.alarm.labels, 'monitor'))) || null;
}

const withBounds =
  (m: Monitor): typeof queryRange =>
  async (query, fromMs, toMs, stepMs, signal) => {
    const selector = `{__name__=~"${BOUNDS.join('|')}", monitor=${quote(m.name)}}`,
      windowMs = 2 * (m.status?.step_ms || DEFAULT_STEP_MS),
      [values, bounds] = await Promise.all([
        RANGE_QUERY[queryOfMonitor(m).language](query, fromMs, toMs, stepMs, signal),
        queryRange(`last_over_time(${selector}[${windowMs}ms])`, fromMs, toMs, stepMs, signal),
      ]);
    return {
      ...values,
      data: { ...values.data, result: [...values.data.result, ...bounds.data.result] },
    };
  };

/** A backtest of the time before the monitor existed, for which it recorded no range. */
function useEarlierBands(monitor: Monitor, shown: Range | null): BandPreview | null {
  const toMs = Number(monitor.created_ms),
    // Rounded, so that a refresh does not repeat it.
    fromMs = Math.max(
      toMs - BACKTEST_MS_MAX,
      Math.floor((shown?.fromMs ?? toMs) / HOUR_MS) * HOUR_MS,
    ),
    isNeeded = !!shown && shown.fromMs < toMs;
  return useAsk(isNeeded ? (s) => previewMonitor(monitor, { fromMs, toMs }, s) : null, [
    monitor.id,
    isNeeded,
    fromMs,
  ]).value.data;
}

function bandOf(labels: Labels, all: Matrix, monitor: Monitor, earlier: BandPreview | null) {
  const tested = earlier?.series.find(
    (s) =>
      keyOf({ ...s.labels, __name__: '' }) === keyOf({ ...labels, __name__: '' }) ||
      isResultOf(labels, s.labels, monitor),
  );
  const bound = (side: 'lower' | 'upper') => {
    const recorded = all.series.find(
      (s) =>
        s.labels.__name__ === `belfry_anomaly_${side}` && isResultOf(labels, s.labels, monitor),
    );
    return all.timesMs.map(
      (ms, i) =>
        recorded?.values[i] ??
        tested?.[side][nearest(tested.times_ms, ms, earlier!.step_ms)] ??
        null,
    );
  };
  return {
    lower: bound('lower'),
    upper: bound('upper'),
    backtestUntilMs: tested && earlier?.to_ms,
  };
}

function selectSeries(all: Matrix, monitor: Monitor, labels: Labels | undefined, chosen: string) {
  const candidates = all.series.filter(
      (s) =>
        !BOUNDS.some((name) => name === s.labels.__name__) &&
        (!labels || isResultOf(s.labels, labels, monitor)),
    ),
    names = seriesNames(candidates),
    index = Math.max(0, names.indexOf(chosen)),
    series = candidates[index];
  if (!series) return null;
  return { names, name: names[index]!, labels: series.labels, m: { ...all, series: [series] } };
}

export function MonitorChart({
  monitor,
  labels,
  shades,
  lastMs = 0,
}: {
  monitor: Monitor;
  /** Of an alarm. Without them, the user selects a series. */
  labels?: Labels;
  shades?: readonly Shade[];
  lastMs?: number;
}) {
  const [box, width] = useWidth<HTMLDivElement>(),
    [chosen, setChosen] = useState(''),
    { l, again } = useRange(monitor.query, width || 600, lastMs, withBounds(monitor)),
    shown = useMemo(
      () => l.data && selectSeries(l.data.m, monitor, labels, chosen),
      [l.data, labels, chosen],
    ),
    earlier = useEarlierBands(monitor, l.data),
    band = useMemo(
      () => shown && bandOf(shown.labels, l.data!.m, monitor, earlier),
      [shown, earlier],
    );
  return (
    <div ref={box} class="vchart">
      <Panel l={l} what="the values" rows={4} again={again}>
        {({ fromMs, toMs }) =>
          shown && band ? (
            <>
              {shown.names.length > 1 && (
                <Choose
                  label="Series"
                  value={shown.name}
                  options={shown.names.map((n) => [n, n])}
                  onPick={setChosen}
                />
              )}
              <Chart
                m={shown.m}
                band={band}
                names={['value']}
                colours={[1]}
                unit={monitorUnit(monitor)}
                fromMs={fromMs}
                toMs={toMs}
                height={HEIGHT}
                shades={shades}
                chosen={-1}
                onChoose={() => undefined}
                onZoom={setAbsolute}
                onBack={() => setRange({ from: 'now-1d', to: 'now' })}
                title={monitor.name}
              />
              {[...band.lower, ...band.upper].every((v) => v === null) ? (
                <p class="note">There is no expected range for this period.</p>
              ) : (
                band.backtestUntilMs && (
                  <p class="note">
                    Before {clock(band.backtestUntilMs, toMs)}, the range comes from a backtest.
                  </p>
                )
              )}
            </>
          ) : (
            <Empty icon="clock" title="No data in this time range" />
          )
        }
      </Panel>
    </div>
  );
}
