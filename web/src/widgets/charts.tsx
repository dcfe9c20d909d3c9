// Time series, histogram and bar widgets.
import { useMemo, useState } from 'preact/hooks';
import { Chart } from '../draw/chart.tsx';
import { Colours, SERIES_COUNT } from '../lib/color.ts';
import { boundLabels, type Bars, type Histogram, type TimeSeries } from '../lib/pxl/charts.ts';
import { ALL_SHOWN, effective, isShown, single } from '../lib/shown.ts';
import type { Range } from '../lib/timespec.ts';
import { fmt, plural, whole } from '../lib/units.ts';
import { LegendList } from '../parts/legend.tsx';
import type { ChartQuery } from '../state/chart_actions.ts';
import { setAbsolute, zoomOut } from '../state/time.ts';
import { SCROLLABLE } from '../parts/scrollable.ts';

const LEGEND_PX = { oneLine: 30, twoLines: 54, character: 7, entry: 26 },
  NOTE_PX = 18,
  BARS_MAX = 200;

export function TimeSeriesWidget({
  data,
  title,
  range,
  queries,
  width,
  height,
}: {
  data: TimeSeries;
  title: string;
  range: Range;
  queries: readonly ChartQuery[];
  width: number;
  height: number;
}) {
  const [chosen, setChosen] = useState(ALL_SHOWN),
    [palette] = useState(() => new Colours()),
    { names } = data,
    colours = useMemo(() => {
      // By name, so that charts with the same series agree on their colors.
      palette.assign(names.slice(0, SERIES_COUNT).sort());
      return palette.assign(names);
    }, [data]),
    choice = effective(chosen, names),
    drawn = <T,>(list: readonly T[]): T[] => list.filter((_, i) => isShown(choice, names[i]!)),
    matrix = useMemo(() => ({ ...data.matrix, series: drawn(data.matrix.series) }), [data, chosen]),
    legendWidth = names.join('').length * LEGEND_PX.character + names.length * LEGEND_PX.entry,
    legendPx = legendWidth > width - 24 ? LEGEND_PX.twoLines : LEGEND_PX.oneLine,
    notes = [
      data.seriesCount > names.length &&
        `Top ${names.length} of ${plural(data.seriesCount, 'series', 'series')}`,
      data.hiddenCount && `${plural(data.hiddenCount, 'value')} hidden: same time and series`,
    ].filter(Boolean);
  return (
    <>
      <Chart
        m={matrix}
        names={drawn(names)}
        colours={drawn(colours)}
        unit={data.unit}
        fromMs={range.fromMs}
        toMs={range.toMs}
        height={Math.max(60, height - legendPx - notes.length * NOTE_PX)}
        stacked={data.stacked}
        draw={data.draw}
        chosen={-1}
        onChoose={(i) => i >= 0 && setChosen(single(choice, drawn(names)[i]!))}
        onZoom={setAbsolute}
        onBack={zoomOut}
        title={title}
        queries={queries}
      />
      {notes.map((note) => (
        <p key={note} class="dp-more">
          {note}
        </p>
      ))}
      <LegendList
        entries={names.map((name, i) => ({
          key: name,
          name,
          labels: { series: name },
          colour: colours[i]!,
        }))}
        choice={choice}
        onChoose={setChosen}
        maxPx={legendPx}
      />
    </>
  );
}

export function HistogramWidget({ data, width }: { data: Histogram; width: number }) {
  const { counts } = data,
    highest = Math.max(1, ...counts),
    bounds = boundLabels(data),
    bound = (i: number): string => bounds[i]!,
    labelEvery = Math.ceil(counts.length / Math.max(1, Math.floor(width / 90)));
  return (
    <div
      class="px-histogram"
      role="img"
      aria-label={`Histogram from ${bound(0)} to ${bound(counts.length)}. Press v for a table.`}
    >
      {counts.map((count, i) => (
        <div key={i} title={`${bound(i)} to ${bound(i + 1)}: ${whole(count)}`}>
          {count > 0 && width / counts.length > 32 && <b>{fmt(count)}</b>}
          {count > 0 && <i style={{ height: `${(100 * count) / highest}%` }} />}
          {i % labelEvery === 0 && <span>{bound(i)}</span>}
        </div>
      ))}
    </div>
  );
}

export function BarWidget({ data }: { data: Bars }) {
  const longest = Math.max(...data.bars.map((b) => b.total)) || 1,
    colour = (stack: string): string => `s${(data.stacks.indexOf(stack) % SERIES_COUNT) + 1}`;
  return (
    <>
      <ul class="px-bars" {...SCROLLABLE}>
        {data.bars.slice(0, BARS_MAX).map((bar) => (
          <li key={bar.label}>
            <span class="cut" title={bar.label}>
              {bar.label}
            </span>
            <span class="bar">
              {[...bar.parts].map(([stack, value]) => (
                <i
                  key={stack}
                  class={`fill-c ${colour(stack)}`}
                  style={{ width: `${(100 * value) / longest}%` }}
                  title={`${stack} ${fmt(value, data.unit)}`}
                />
              ))}
            </span>
            <span class="num">{fmt(bar.total, data.unit)}</span>
          </li>
        ))}
      </ul>
      {data.bars.length > BARS_MAX && (
        <p class="dp-more">
          First {BARS_MAX} of {plural(data.bars.length, 'bar')}
        </p>
      )}
      {data.stacks.length > 1 && (
        <div class="legend px-legend" {...SCROLLABLE}>
          {data.stacks.map((stack) => (
            <span key={stack}>
              <span class={`sw ${colour(stack)}`} />
              {stack}
            </span>
          ))}
        </div>
      )}
    </>
  );
}
