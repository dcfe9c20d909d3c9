// The curves that a query in another language than PromQL gives: the highest ones, and a legend to choose among them.
import { useMemo, useRef, useState } from 'preact/hooks';
import { Colours } from '../lib/color.ts';
import { keyOf, seriesNames, summarize, type Matrix } from '../lib/series.ts';
import { ALL_SHOWN, effective, isShown, type Choice } from '../lib/shown.ts';
import type { Unit } from '../lib/units.ts';
import { Empty, Panel } from '../parts/empty.tsx';
import { LegendList } from '../parts/legend.tsx';
import type { ChartQuery } from '../state/chart_actions.ts';
import type { Loaded } from '../state/live.ts';
import { setAbsolute } from '../state/time.ts';
import { Chart } from './chart.tsx';

const DRAWN_MOST = 20,
  HEIGHT = 320;

export function Curves({
  l,
  query,
  title,
  unit,
  none,
  fromMs,
  toMs,
}: {
  l: Loaded<Matrix>;
  query: ChartQuery;
  title: string;
  unit: Unit;
  /** Said when there is no curve. */
  none: string;
  fromMs: number;
  toMs: number;
}) {
  const palette = useRef(new Colours()),
    [choice, setChoice] = useState<Choice>(ALL_SHOWN);
  const all = useMemo(() => {
    if (!l.data) return null;
    const top = l.data.series
        .map((s) => ({ s, most: summarize(s.values).max ?? -Infinity }))
        .sort((a, b) => b.most - a.most)
        .map((x) => x.s),
      series = top.slice(0, DRAWN_MOST),
      keys = series.map((s) => keyOf(s.labels)),
      names = seriesNames(series),
      colours = palette.current.assign(keys);
    return {
      left: top.length - series.length,
      series,
      entries: series.map((s, i) => ({
        key: keys[i]!,
        name: names[i]!,
        labels: s.labels,
        colour: colours[i]!,
      })),
    };
  }, [l.data]);
  return (
    <div class="tr-num">
      <Panel l={l} what="the chart" rows={6}>
        {(m) => {
          const { series, entries, left } = all!;
          if (!series.length) return <Empty icon="metrics" title={none} />;
          const held = effective(
              choice,
              entries.map((e) => e.key),
            ),
            open = entries.flatMap((e, i) => (isShown(held, e.key) ? [i] : []));
          return (
            <>
              <Chart
                m={{ ...m, series: open.map((i) => series[i]!) }}
                names={open.map((i) => entries[i]!.name)}
                colours={open.map((i) => entries[i]!.colour)}
                unit={unit}
                fromMs={fromMs}
                toMs={toMs}
                height={HEIGHT}
                chosen={-1}
                onChoose={() => undefined}
                queries={[query]}
                onZoom={setAbsolute}
                onBack={() => undefined}
                title={title}
              />
              {series.length > 1 && (
                <LegendList entries={entries} choice={held} onChoose={setChoice} />
              )}
              {left > 0 && (
                <p class="note">
                  Showing the top {DRAWN_MOST} series; {left} more are hidden.
                </p>
              )}
            </>
          );
        }}
      </Panel>
    </div>
  );
}
