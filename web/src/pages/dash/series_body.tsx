// Lines, areas, bars and stacks with their legend; and heatmaps.
import { useMemo, useRef, useState } from 'preact/hooks';
import { Chart, type Limit } from '../../draw/chart.tsx';
import { HeatMap } from '../../draw/heat.tsx';
import type { Panel } from '../../lib/dash/model.ts';
import { Colours } from '../../lib/color.ts';
import { keyOf, shares, summarize } from '../../lib/series.ts';
import { Timeline } from '../../draw/timeline.tsx';
import { display, onGrid, seriesOf, statesOf, type Column } from '../../lib/dash/display.ts';
import { CALC_WORDS, reduce } from '../../lib/dash/reduce.ts';
import { numeric } from '../../lib/frames/frame.ts';
import { ALL_SHOWN, clicked, effective, isShown, isSingle, single } from '../../lib/shown.ts';
import { raw, type Unit } from '../../lib/units.ts';
import { LegendButton, LegendList, type LegendEntry } from '../../parts/legend.tsx';
import { Empty } from '../../parts/empty.tsx';
import { unitOf } from '../../state/catalog.ts';
import { useQueryMarkers } from '../../state/markers.tsx';
import { now, setAbsolute, setRange, spec } from '../../state/time.ts';
import type { RangeSpec } from '../../lib/timespec.ts';
import type { PanelData } from './panel_data.ts';
import { useSeriesLimit } from './series_limit.tsx';

const DRAWN_MOST = 20,
  LANES_MAX = 100,
  LEGEND_LINE = 24,
  LEGEND_HEAD = 26;
const TOKENS = { ok: 'ok', warn: 'warn', alarm: 'alarm', info: 'info', none: 'text-3' } as const;
const zoomedFrom: RangeSpec[] = [];
const zoom = (a: number, b: number): void => {
  if (b - a < 2000) return;
  zoomedFrom.push(spec.value);
  setAbsolute(a, Math.min(b, now.value));
};
const back = (): void => {
  const s = zoomedFrom.pop();
  if (s) setRange(s);
};
export function SeriesBody({
  p,
  columns,
  data,
  width,
  height,
}: {
  p: Panel;
  columns: readonly Column[];
  data: PanelData;
  width: number;
  height: number;
}) {
  const palette = useRef(new Colours()),
    [chosen, setChosen] = useState(ALL_SHOWN),
    markers = useQueryMarkers(data.exprs),
    plotted = seriesOf(p, columns),
    { limit, footer } = useSeriesLimit(p, plotted.length, DRAWN_MOST, 'Top'),
    left = plotted.find((c) => !c.right && c.unit === data.unit) ?? plotted.find((c) => !c.right),
    baseUnit: Unit = p.stack && p.share ? 'ratio' : (left?.unit ?? data.unit);
  const made = useMemo(() => {
    const all = plotted.map((c, i) => {
      const labels = c.field.labels ?? {},
        values = onGrid(c, data.m)
          .map(numeric)
          .map((v) => (c.flip && v !== null ? -v : v));
      return {
        key: keyOf(labels) + '\u0003' + i,
        // What is measured in something else has an axis of its own.
        look: { ...c, right: c.right || c.unit !== left?.unit },
        series: { labels, values },
        sum: summarize(values),
      };
    });
    if (p.stack && p.share)
      shares(
        all.map((s) => s.series.values),
        (i) => !all[i]!.look.apart && !all[i]!.look.right,
      ).forEach((values, i) => {
        all[i]!.series = { ...all[i]!.series, values };
        all[i]!.sum = summarize(values);
      });
    const size = ({ sum }: (typeof all)[number]): number =>
        Math.max(sum.max ?? -1, -(sum.min ?? 1)),
      highest = new Set([...all].sort((a, b) => size(b) - size(a)).slice(0, limit)),
      drawn = all.filter((s) => highest.has(s));
    return {
      drawn,
      colours: palette.current.assign(
        drawn.map((s) => s.key),
        drawn.map((s) => s.look.colour),
      ),
    };
  }, [columns, p.stack, p.share, limit]);
  const limits = useMemo(
    (): Limit[] =>
      p.thresholds.flatMap((t) =>
        t.value === null ? [] : [{ value: t.value, token: TOKENS[t.tone] }],
      ),
    [p.thresholds],
  );
  const choice = effective(
      chosen,
      made.drawn.map((s) => s.key),
    ),
    on = (i: number): boolean => isShown(choice, made.drawn[i]!.key),
    n = made.drawn.length;
  const shown = useMemo(() => {
    const at = made.drawn.map((_, i) => i).filter(on),
      list = at.map((i) => made.drawn[i]!);
    return {
      m: { ...data.m, series: list.map((s) => s.series) },
      names: list.map((s) => s.look.name),
      colours: at.map((i) => made.colours[i]!),
      looks: list.map(({ look }) => ({
        right: look.right,
        apart: look.apart || look.flip,
        draw: look.draw,
        dashed: look.dashed,
        unit: look.right ? look.unit : undefined,
      })),
      right: list.find((s) => s.look.right)?.look,
      keys: list.map((s) => s.key),
    };
  }, [made, chosen]);
  const table = p.legend === 'table',
    listed = made.drawn.flatMap((s, i) => (s.look.unlisted ? [] : i)),
    rows =
      p.legend === 'none' || (n === 1 && made.drawn[0]!.look.name === 'value') ? 0 : listed.length;
  const perLine = Math.max(1, Math.floor(width / 150)),
    wanted =
      rows === 0
        ? 0
        : table
          ? LEGEND_HEAD + rows * LEGEND_LINE
          : Math.ceil(rows / perLine) * LEGEND_LINE + 4;
  const legendH = Math.min(wanted, Math.max(table ? 74 : 28, height * (table ? 0.45 : 0.3))),
    chartH = Math.max(60, height - legendH - (footer ? 18 : 0));
  // The panel's limits belong to the left axis.
  const ownLimit = (end: 'min' | 'max'): number | undefined =>
    shown.right?.[end] === p[end] ? undefined : shown.right?.[end];
  const entries = made.drawn.map(({ key, look, series }, i): LegendEntry => ({
    key,
    name: look.name,
    labels: series.labels,
    colour: made.colours[i]!,
  }));
  return (
    <>
      <Chart
        m={shown.m}
        names={shown.names}
        colours={shown.colours}
        unit={baseUnit}
        looks={shown.looks}
        rightUnit={shown.right?.unit}
        axes={{
          left: { log: left?.log ?? p.log, label: left?.axisLabel ?? p.axisLabel },
          right: {
            log: shown.right?.log,
            label: shown.right?.axisLabel,
            min: ownLimit('min'),
            max: ownLimit('max'),
          },
        }}
        connect={p.connect}
        fromMs={data.fromMs}
        toMs={data.toMs}
        height={chartH}
        stacked={p.stack}
        draw={p.draw}
        low={p.stack && p.share ? 0 : left?.min}
        high={p.stack && p.share ? 1 : left?.max}
        limits={limits}
        markers={markers}
        chosen={-1}
        onChoose={(i) => {
          if (i >= 0) setChosen(single(choice, shown.keys[i]!));
        }}
        queries={data.alarmQueries}
        onZoom={zoom}
        onBack={back}
        title={p.title || 'Panel'}
      />
      {footer}
      {rows > 0 && !table && (
        <LegendList
          entries={listed.map((i) => entries[i]!)}
          choice={choice}
          onChoose={setChosen}
          maxPx={legendH}
        />
      )}
      {rows > 0 && table && (
        <div class="dp-table" style={{ height: `${legendH}px` }}>
          <table class="tbl dp-lt">
            <caption class="vh">Series of {p.title || 'the panel'}</caption>
            <thead>
              <tr>
                <th scope="col">Series</th>
                {p.legendCalcs.map((calc) => (
                  <th scope="col" class="num" key={calc}>
                    {CALC_WORDS[calc].replace(' row', '').replace(/^./, (c) => c.toUpperCase())}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {made.drawn.map(
                ({ key, look, series }, i) =>
                  !look.unlisted && (
                    <tr
                      key={key}
                      class={on(i) ? '' : 'off'}
                      aria-selected={isSingle(choice, key)}
                      onClick={(e) => setChosen(clicked(choice, key, e))}
                    >
                      <td class="name-c">
                        <LegendButton entry={entries[i]!} choice={choice} onChoose={setChosen} />
                      </td>
                      {p.legendCalcs.map((calc) => {
                        // Grafana's legends show the values of a 100 % stack, and Belfry's own the shares.
                        const asShare =
                            p.stack && p.share && !look.right && !p.queries.some((q) => q.format),
                          column = asShare ? { ...look, unit: baseUnit } : look,
                          { value, text } = display(
                            reduce(asShare ? series.values : look.field.values, calc),
                            column,
                          );
                        return (
                          <td
                            class="num"
                            key={calc}
                            title={value === null ? undefined : raw(value, column.unit)}
                          >
                            {text}
                          </td>
                        );
                      })}
                    </tr>
                  ),
              )}
            </tbody>
          </table>
        </div>
      )}
    </>
  );
}

export function TimelineBody({
  p,
  columns,
  data,
  width,
}: {
  p: Panel;
  columns: readonly Column[];
  data: PanelData;
  width: number;
}) {
  const series = seriesOf(p, columns),
    { limit, footer } = useSeriesLimit(p, series.length, LANES_MAX),
    lanes = useMemo(
      () => series.slice(0, limit).map((c) => ({ name: c.name, states: statesOf(c, data.m) })),
      [columns, limit],
    );
  return (
    <>
      <Timeline
        title={p.title || 'State timeline'}
        lanes={lanes}
        fromMs={data.fromMs}
        toMs={data.toMs + data.m.stepMs}
        stepMs={data.m.stepMs}
        width={width}
        onZoom={zoom}
        onBack={back}
      />
      {footer}
    </>
  );
}

export function HeatBody({ p, data, height }: { p: Panel; data: PanelData; height: number }) {
  if (!data.heat && !data.m.series.length)
    return (
      <Empty icon="metrics" title="No heatmap for this query">
        A heatmap needs histogram buckets (sum by (le)), a native histogram, or multiple series.
      </Empty>
    );
  const metric = /[a-zA-Z_:][\w:]*(?=[{[)])/.exec(data.exprs[0] ?? '')?.[0] ?? '';
  return (
    <HeatMap
      m={data.m}
      native={data.heat}
      queries={data.alarmQueries}
      unit={data.unit}
      bucketUnit={p.unit || unitOf(metric.replace(/_bucket$/, ''))}
      fromMs={data.fromMs}
      toMs={data.toMs}
      height={Math.max(80, height - 4)}
      title={p.title || 'Heatmap'}
    />
  );
}
