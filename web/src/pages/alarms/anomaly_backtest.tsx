// When an anomaly alarm would have fired, and each series with its expected range.
import { useMemo, useState } from 'preact/hooks';
import {
  previewMonitor,
  type BandPreview,
  type BandSeries,
  type Monitor,
} from '../../api/definitions.ts';
import { Chart } from '../../draw/chart.tsx';
import { runText } from '../../lib/alarm_words.ts';
import { unitFromQuery } from '../../lib/query_unit.ts';
import { seriesNames } from '../../lib/series.ts';
import { lasted, type Range } from '../../lib/timespec.ts';
import { plural, type Unit } from '../../lib/units.ts';
import { Choose } from '../../parts/choose.tsx';
import { Empty } from '../../parts/empty.tsx';
import { unitOf } from '../../state/catalog.ts';
import { serverNow } from '../../state/time.ts';
import { unitNamed } from './anomaly_settings.ts';
import { DebouncedBacktest } from './debounced_backtest.tsx';

const HEIGHT = 180,
  WEEK_MS = 7 * 86_400_000;
const LEARNING = {
  range: 'This series has too little history to fire yet. The alarm learns as data arrives.',
  daily: 'There is not enough history for a daily pattern yet.',
  weekly: 'There is not enough history for a weekly pattern yet.',
};

export const monitorUnit = (m: Monitor): Unit =>
  unitNamed(m.unit) ?? unitFromQuery(m.query, unitOf);

export const TrainingNote = ({ error }: { error?: string }) =>
  error ? <p class="small c-warn break">Trained on less history: {error}</p> : null;

const backtestLastWeek = (monitor: Monitor, signal: AbortSignal): Promise<BandPreview> =>
  previewMonitor(monitor, { fromMs: serverNow() - WEEK_MS, toMs: serverNow() }, signal);

export function AnomalyBacktest({ monitor }: { monitor: Monitor }) {
  const settings = {
    ...monitor,
    name: 'backtest',
    alarm: null,
    receivers: undefined,
    forecast: null,
    status: null,
  };
  if (!monitor.query.trim())
    return <p class="small dim">Enter a query to see when the alarm would have fired.</p>;
  return (
    <DebouncedBacktest settings={settings} run={backtestLastWeek}>
      {(result) =>
        result.series.length ? (
          <Result result={result} unit={unitNamed(result.unit) ?? monitorUnit(monitor)} />
        ) : (
          <Empty icon="clock" title="The query returned no series in the last 7 days" />
        )
      }
    </DebouncedBacktest>
  );
}

const firstSampleMs = (s: BandSeries): number =>
  s.times_ms[s.values.findIndex((v) => v != null)] ?? Infinity;

function Result({ result, unit }: { result: BandPreview; unit: Unit }) {
  const { series, series_count, alarms = 0, firing_ms = 0, step_ms, to_ms } = result,
    [chosen, setChosen] = useState(''),
    names = seriesNames(series),
    index = Math.max(0, names.indexOf(chosen)),
    shown = series[index]!,
    fromMs = Math.min(to_ms - step_ms, ...series.map(firstSampleMs));
  return (
    <>
      <div class="prow small">
        <b role="status">
          Last {lasted(to_ms - fromMs + step_ms)}: {runText({ times: alarms, total_ms: firing_ms })}
          {series_count > 1 && `, ${plural(series_count, 'series', 'series')}`}
        </b>
        {series.length > 1 && (
          <Choose
            label="Series"
            value={names[index]!}
            options={names.map((n) => [n, n])}
            onPick={setChosen}
          />
        )}
      </div>
      <BandChart s={shown} stepMs={step_ms} whole={{ fromMs, toMs: to_ms }} unit={unit} />
      <p class="small dim">
        The band is the expected range. {shown.learning && LEARNING[shown.learning]}
        {series_count > series.length &&
          ` The list has the ${series.length} series that fired longest.`}
      </p>
      <TrainingNote error={result.training_error} />
    </>
  );
}

function BandChart({
  s,
  stepMs,
  whole,
  unit,
}: {
  s: BandSeries;
  stepMs: number;
  whole: Range;
  unit: Unit;
}) {
  const [zoom, setZoom] = useState<Range | null>(null),
    drawn = useMemo(
      () => ({
        m: { timesMs: s.times_ms, stepMs, notes: [], series: [s] },
        shades: s.firing?.map((f) => ({ fromMs: f.from_ms, toMs: f.to_ms, token: 'alarm' })),
      }),
      [s],
    );
  return (
    <>
      <Chart
        {...drawn}
        {...(zoom ?? whole)}
        band={s}
        names={['value']}
        colours={[1]}
        unit={unit}
        height={HEIGHT}
        chosen={-1}
        onChoose={() => undefined}
        onZoom={(fromMs, toMs) => setZoom({ fromMs, toMs })}
        onBack={() => setZoom(null)}
        title="Backtest"
      />
      {zoom && (
        <button type="button" class="ctl sm ghost" onClick={() => setZoom(null)}>
          Reset zoom
        </button>
      )}
    </>
  );
}
