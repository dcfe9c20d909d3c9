// The back-test: when the condition would have been true on stored data, also with neighbouring limits.
import { useState } from 'preact/hooks';
import type { AlarmDetail } from '../../api/alarms.ts';
import { backtest, type Definition, type Draft } from '../../api/definitions.ts';
import { neighbours, runText, segsOf } from '../../lib/alarm_words.ts';
import { fullOf } from '../../lib/threshold.ts';
import { fmt, plural, type Unit } from '../../lib/units.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Strip } from '../../parts/strip.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { limitText } from './rings_when.tsx';
import { metricsOf } from '../../lib/parse/promql.ts';
import { chartUnit } from './value_chart.tsx';

const WEEK_MS = 7 * 86_400_000;

export function Tried({
  definition: d,
  chart,
  unit,
}: {
  definition: Definition;
  chart: AlarmDetail['chart'];
  unit: Unit;
}) {
  const threshold = chart?.threshold ?? d.parts?.[0]?.threshold ?? null,
    metric = d.parts?.[0]?.metric || metricsOf(d.expression)[0] || '';
  return <TriedPanel d={d} threshold={threshold} metric={metric} unit={unit} />;
}

/** `onPick` offers the neighbouring limits for keeping; without it they are only looked at. */
export function TriedPanel({
  d,
  threshold,
  metric,
  onPick,
  ready = true,
  unit = chartUnit(d.expression),
}: {
  d: Draft | Definition;
  threshold: number | null;
  metric: string;
  onPick?: (t: number) => void;
  ready?: boolean;
  unit?: Unit;
}) {
  // A query may convert what its metric counts, so a limit has the unit of the result.
  const limit = (v: number): string =>
    d.language === 'monasca' ? limitText(metric, v) : fmt(v, unit);
  const also =
      threshold == null
        ? []
        : neighbours(threshold, d.indicator && unit === 'ratio' ? 1 : fullOf(d.expression, unit)),
    [shown, setShown] = useState<number | null>(null),
    [turn, setTurn] = useState(0);
  const l = useAsk(
    ready && d.expression.trim()
      ? (s) => {
          const toMs = serverNow(); // whole: a metric may have begun a minute ago
          return backtest(d, toMs - WEEK_MS, toMs, also, s);
        }
      : null,
    [
      ready,
      d.language,
      d.expression,
      d.match_by.join(),
      d.for_ms,
      d.keep_firing_for_ms,
      d.no_data,
      turn,
    ],
  ).value;
  const b = l.data,
    main = b?.runs[0],
    run = (shown != null && b?.runs.find((r) => r.threshold === shown)) || main;
  return (
    <section class="panel" aria-labelledby="tr">
      <header class="wrap-h">
        <h2 id="tr">Backtest, last 7 days</h2>
        <span class="sub" role="status">
          {run
            ? `${run === main ? '' : `with ${limit(run.threshold!)}: `}${runText(run)}${b!.series ? `, ${plural(b!.series, 'series', 'series')}` : ''}${b!.complete ? '' : `; ${b!.why || 'results are incomplete'}`}`
            : ''}
        </span>
        <span class="r">
          {run && run !== main && (
            <button type="button" class="ctl sm ghost" onClick={() => setShown(null)}>
              Current threshold
            </button>
          )}
          {b?.runs.slice(1).map(
            (r) =>
              r.threshold != null && (
                <button
                  type="button"
                  key={r.threshold}
                  class={'ctl sm' + (shown === r.threshold ? ' on' : '')}
                  aria-pressed={shown === r.threshold}
                  title={runText(r)}
                  onClick={() => setShown(shown === r.threshold ? null : r.threshold)}
                >
                  Try {limit(r.threshold)}
                </button>
              ),
          )}
          {onPick && run && run !== main && (
            <button
              type="button"
              class="ctl sm primary"
              onClick={() => {
                onPick(run.threshold!);
                setShown(null);
              }}
            >
              Keep {limit(run.threshold!)}
            </button>
          )}
        </span>
      </header>
      <div class={'pbox' + (l.loading && b ? ' stale' : '')}>
        {l.error ? (
          <Fault l={l} what="the backtest" again={() => setTurn(turn + 1)} />
        ) : !b || !run ? (
          l.loading ? (
            <Waiting rows={1} what="7 days of data" sinceMs={l.sinceMs} />
          ) : (
            <Empty icon="clock" title="No backtest yet">
              The backtest runs when the condition is complete.
            </Empty>
          )
        ) : b.series === 0 ? (
          <Empty icon="clock" title="No stored series match">
            The query returned no series in the last 7 days.
          </Empty>
        ) : (
          <Strip
            segs={segsOf(run.segments)}
            fromMs={b.from_ms}
            toMs={b.to_ms}
            label={`Last 7 days: ${runText(run)}`}
            h={18}
          />
        )}
      </div>
    </section>
  );
}
