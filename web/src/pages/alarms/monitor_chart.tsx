// A series of an anomaly monitor's query, with the expected range that the monitor recorded.
import { useMemo, useState } from 'preact/hooks';
import type { AlarmDetail } from '../../api/alarms.ts';
import { listMonitors, type Monitor } from '../../api/definitions.ts';
import { RANGE_QUERY } from '../../api/languages.ts';
import { queryRange } from '../../api/prom.ts';
import { Chart, type Shade } from '../../draw/chart.tsx';
import { metricsOf, quote } from '../../lib/parse/promql.ts';
import { label, seriesNames, type Labels, type Matrix } from '../../lib/series.ts';
import { asksNumbers } from '../../lib/traceql.ts';
import { Choose } from '../../parts/choose.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { useWidth } from '../../parts/strip.tsx';
import { useAsk } from '../../state/live.ts';
import { useRange } from '../../state/query.ts';
import { setAbsolute, setRange } from '../../state/time.ts';
import { monitorUnit } from '../../widgets/anomaly_backtest.tsx';
import { isResultOf } from '../../widgets/anomaly_settings.ts';

const HEIGHT = 172,
  DEFAULT_STEP_MS = 60_000,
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
  const [lower = [], upper = []] = BOUNDS.map(
    (name) =>
      all.series.find(
        (s) => s.labels.__name__ === name && isResultOf(series.labels, s.labels, monitor),
      )?.values,
  );
  return { names, name: names[index]!, m: { ...all, series: [series] }, band: { lower, upper } };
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
    );
  return (
    <div ref={box} class="vchart">
      <Panel l={l} what="the values" rows={4} again={again}>
        {({ fromMs, toMs }) =>
          shown ? (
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
                band={shown.band}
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
              {!shown.band.lower.length && !shown.band.upper.length && (
                <p class="note">The monitor recorded no expected range in this period.</p>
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
