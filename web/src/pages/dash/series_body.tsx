// Lines, areas, bars and stacks with their legend; and heatmaps.
import { useMemo, useRef, useState } from 'preact/hooks';
import { Chart, type Limit } from '../../draw/chart.tsx';
import { HeatMap } from '../../draw/heat.tsx';
import type { Panel } from '../../lib/dash/model.ts';
import { Colours } from '../../lib/color.ts';
import { keyOf, seriesNames, shares, summarize } from '../../lib/series.ts';
import { lookOf, written } from '../../lib/dash/looks.ts';
import { ALL_SHOWN, clicked, effective, isShown, isSingle, single } from '../../lib/shown.ts';
import { plural, raw, THIN, type Unit } from '../../lib/units.ts';
import { LegendButton, LegendList, type LegendEntry } from '../../parts/legend.tsx';
import { Empty } from '../../parts/empty.tsx';
import { unitOf } from '../../state/catalog.ts';
import { useQueryMarkers } from '../../state/markers.tsx';
import { now, setAbsolute, setRange, spec } from '../../state/time.ts';
import type { RangeSpec } from '../../lib/timespec.ts';
import type { PanelData } from './panel_data.ts';

const DRAWN_MOST = 20,
  LEGEND_ROWS = 40,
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
  data,
  width,
  height,
}: {
  p: Panel;
  data: PanelData;
  width: number;
  height: number;
}) {
  const palette = useRef(new Colours()),
    [chosen, setChosen] = useState(ALL_SHOWN),
    markers = useQueryMarkers(data.exprs),
    baseUnit: Unit = p.stack && p.share ? 'ratio' : data.unit;
  const made = useMemo(() => {
    const names = seriesNames(data.m.series, data.formats),
      all = data.m.series.map((s, i) => {
        const look = lookOf(names[i]!, data.letters[i] ?? '', p.overrides),
          values = look.flip ? s.values.map((v) => (v == null ? v : -v)) : s.values;
        return {
          key: keyOf(s.labels) + '\u0003' + i,
          look: {
            ...look,
            // What is measured in something else has an axis of its own.
            right: look.right || (look.unit !== undefined && look.unit !== baseUnit),
          },
          series: { ...s, values },
          sum: summarize(values),
        };
      });
    if (p.stack && p.share)
      shares(
        all.map((s) => s.series.values),
        (i) => !all[i]!.look.hidden && !all[i]!.look.apart && !all[i]!.look.right,
      ).forEach((values, i) => {
        all[i]!.series = { ...all[i]!.series, values };
        all[i]!.sum = summarize(values);
      });
    const open = all.filter((s) => !s.look.hidden),
      highest = [...open]
        .sort((a, b) => (b.sum.max ?? -Infinity) - (a.sum.max ?? -Infinity))
        .slice(0, DRAWN_MOST),
      drawn = open.filter((s) => highest.includes(s));
    return {
      drawn,
      colours: palette.current.assign(
        drawn.map((s) => s.key),
        drawn.map((s) => s.look.colour),
      ),
      hidden: open.length - drawn.length,
    };
  }, [data, p.overrides, p.stack, p.share]);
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
      })),
      rightUnit: list.find((s) => s.look.right)?.look.unit,
      keys: list.map((s) => s.key),
    };
  }, [made, chosen]);
  const text = (v: number | null, i: number): string => {
    const { unit, decimals } = made.drawn[i]!.look,
      s = written(v, unit ?? baseUnit, decimals ?? p.decimals, p.texts);
    return s.unit ? s.text + THIN + s.unit : s.text;
  };
  const table = p.legend === 'table',
    rows =
      p.legend === 'none' || (n === 1 && made.drawn[0]!.look.name === 'value')
        ? 0
        : Math.min(n, LEGEND_ROWS);
  const perLine = Math.max(1, Math.floor(width / 150)),
    wanted =
      rows === 0
        ? 0
        : table
          ? LEGEND_HEAD + rows * LEGEND_LINE
          : Math.ceil(rows / perLine) * LEGEND_LINE + 4;
  const legendH = Math.min(wanted, Math.max(table ? 74 : 28, height * (table ? 0.45 : 0.3))),
    chartH = Math.max(60, height - legendH - (made.hidden ? 18 : 0));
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
        rightUnit={shown.rightUnit}
        fromMs={data.fromMs}
        toMs={data.toMs}
        height={chartH}
        stacked={p.stack}
        draw={p.draw}
        low={p.stack && p.share ? 0 : p.min}
        high={p.stack && p.share ? 1 : p.max}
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
      {made.hidden > 0 && (
        <p class="dp-more">
          Top {DRAWN_MOST} of {plural(data.m.series.length, 'series', 'series')}
        </p>
      )}
      {rows > 0 && !table && (
        <LegendList
          entries={entries.slice(0, rows)}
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
                <th scope="col" class="num">
                  Last
                </th>
                <th scope="col" class="num">
                  Max
                </th>
                <th scope="col" class="num">
                  Mean
                </th>
              </tr>
            </thead>
            <tbody>
              {made.drawn.slice(0, rows).map(({ key, look, sum }, i) => (
                <tr
                  key={key}
                  class={on(i) ? '' : 'off'}
                  aria-selected={isSingle(choice, key)}
                  onClick={(e) => setChosen(clicked(choice, key, e))}
                >
                  <td class="name-c">
                    <LegendButton entry={entries[i]!} choice={choice} onChoose={setChosen} />
                  </td>
                  {[sum.last, sum.max, sum.mean].map((v, k) => (
                    <td
                      class="num"
                      key={k}
                      title={v == null ? undefined : raw(v, look.unit ?? baseUnit)}
                    >
                      {text(v, i)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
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
