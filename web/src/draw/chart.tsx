// The chart of a query: uPlot for the lines; axes, cross-hair, tooltip, brush and words are ours.
import { effect } from '@preact/signals';
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import type { Mark } from '../lib/exemplars.ts';
import { stack, summarize, type Matrix } from '../lib/series.ts';
import { logScale, timeLabel, timeTicks, yScale } from '../lib/ticks.ts';
import { clock, fullTime, type Range } from '../lib/timespec.ts';
import { fmt, plural, type Unit } from '../lib/units.ts';
import { chartSelection, type ChartQuery } from '../state/chart_actions.ts';
import { dark, token } from '../state/theme.ts';
import { crossMs } from '../state/time.ts';
import { nearest } from './mini.tsx';
import { PageMarkers } from '../state/page_markers.ts';
import {
  colourOf,
  fade,
  lonely,
  paintBand,
  paintBrush,
  paintLimit,
  paintMark,
  paintMarkers,
  paintShade,
  placeOfMark,
  type Band,
  type Limit,
  type Marker,
  type Shade,
} from './paint.ts';
import { SELECTION_KEYS, useSelection } from './selection.tsx';
import { Tip, type TipRow } from './tip.tsx';
import { UnusualButton } from '../parts/unusual_button.tsx';

export type { Limit, Shade };
/** How one series differs from the others of its chart. */
export interface SeriesLook {
  /** Measured on the axis on the right. */
  right?: boolean;
  /** Not stacked with the others: a total beside its parts. */
  apart?: boolean;
  draw?: 'lines' | 'area' | 'bars' | 'points';
  dashed?: boolean;
  /** For the tooltip, if it differs from the axis. */
  unit?: Unit;
}
interface Axis {
  /** The base of a logarithmic scale. */
  log?: number;
  label?: string;
}
export interface ChartProps {
  m: Matrix;
  names: readonly string[];
  colours: readonly number[];
  unit: Unit;
  fromMs: number;
  toMs: number;
  height: number;
  stacked?: boolean;
  free?: boolean;
  looks?: readonly SeriesLook[];
  /** The unit of the axis on the right; the same as on the left when it is not given. */
  rightUnit?: Unit;
  axes?: { left: Axis; right: Axis & { min?: number; max?: number } };
  /** Lines continue across gaps. */
  connect?: boolean;
  /** How values are drawn; fixed ends of the axis; limits to draw across. */
  draw?: 'lines' | 'area' | 'bars' | 'points';
  low?: number | null;
  high?: number | null;
  limits?: readonly Limit[];
  shades?: readonly Shade[];
  /** The expected range of the first series. */
  band?: Band;
  /** What "Alert when unusual" offers to watch. */
  queries?: readonly ChartQuery[];
  markers?: readonly Marker[];
  /** Example traces: diamonds that can be clicked. */
  marks?: readonly Mark[];
  onMark?: (m: Mark) => void;
  /** Index of the series brought out, -1 for none. */
  chosen: number;
  onChoose: (i: number) => void;
  /** For a page that keeps the selection. Without `onBrush`, a selection zooms. */
  brush?: Range | null;
  onBrush?: (b: Range | null) => void;
  onZoom: (fromMs: number, toMs: number) => void;
  onBack: () => void;
  title: string;
}
const TIP_ROWS = 12,
  LINEAR = 1, // uPlot's scale distributions
  LOGARITHMIC = 3,
  REACH_PX = 9,
  PAD_LEFT = 56;

/** Axes of one width stand below each other; only longer labels take more. */
const labelRoom = (u: uPlot, labels: string[] | null): number => {
  u.ctx.font = `${11 * devicePixelRatio}px ${getComputedStyle(document.body).fontFamily}`;
  const longest = Math.max(0, ...(labels ?? []).map((l) => u.ctx.measureText(l).width));
  return Math.max(PAD_LEFT, Math.ceil(longest / devicePixelRatio) + 14);
};

const timeLabelCount = (widthPx: number): number => (widthPx < 280 ? 3 : widthPx < 500 ? 5 : 8);

export function Chart(props: ChartProps) {
  const pageMarkers = useContext(PageMarkers),
    p = { ...props, markers: props.markers ?? pageMarkers };
  const box = useRef<HTMLDivElement>(null),
    plot = useRef<uPlot | null>(null),
    latest = useRef(p);
  latest.current = p;
  const [at, setAt] = useState(-1),
    [near, setNear] = useState(-1),
    [leftHalf, setLeftHalf] = useState(false);
  // Only the chart that the pointer or the keyboard is on has a tooltip; the others follow with their cross-hair.
  const mine = useRef(false);
  const isDark = dark.value;
  const look = (i: number): SeriesLook => p.looks?.[i] ?? {},
    drawOf = (i: number): NonNullable<SeriesLook['draw']> => look(i).draw ?? p.draw ?? 'lines',
    unitOf = (i: number): Unit =>
      look(i).unit ?? (look(i).right ? (p.rightUnit ?? p.unit) : p.unit),
    logOf = (right = false): number => p.axes?.[right ? 'right' : 'left'].log ?? 0,
    hasRight = p.m.series.some((_, i) => look(i).right);

  // Infinity has no place on an axis; like NaN it is a gap here and a word in the table.
  const clean = useMemo(
    () => p.m.series.map((s) => s.values.map((v) => (v == null || !Number.isFinite(v) ? null : v))),
    [p.m],
  );
  const bars = p.draw === 'bars',
    piled = p.stacked
      ? p.m.series.flatMap((_, i) => (look(i).apart || look(i).right ? [] : [i]))
      : [],
    looks = JSON.stringify([p.looks, p.axes, p.connect]);
  // Stacked bars are drawn from the tallest sum down, each over the one before, so their sums run from the other end.
  const rows = useMemo(() => {
    const out = [...clean],
      order = bars ? [...piled].reverse() : piled;
    stack(order.map((i) => clean[i]!)).forEach((row, k) => {
      out[order[k]!] = row;
    });
    // Zero and negative values have no logarithm.
    return out.map((row, i) =>
      logOf(look(i).right) ? row.map((v) => (v && v > 0 ? v : null)) : row,
    );
  }, [clean, p.stacked, bars, looks]);
  const scale = useMemo(() => {
    const side = (right: boolean, unit: Unit) => {
      const mine = rows.filter((_, i) => !!look(i).right === right),
        { min: low, max: high } = summarize(
          [...mine, ...(p.band && !right ? [p.band.upper] : [])].flat(),
        );
      let min = low ?? Infinity,
        max = high ?? -Infinity;
      if (!right)
        for (const l of p.limits ?? [])
          if (min <= max && (l.value > 0 || !logOf())) {
            min = Math.min(min, l.value);
            max = Math.max(max, l.value);
          }
      const [from, to] = right ? [p.axes?.right.min, p.axes?.right.max] : [p.low, p.high];
      if (logOf(right)) return logScale(from && from > 0 ? from : min, to ?? max, logOf(right));
      const y = yScale(
        from ?? min,
        to ?? max,
        unit,
        from != null || to != null || (p.free && !p.stacked),
      );
      return { ...y, min: from ?? y.min, max: to ?? y.max };
    };
    return { left: side(false, p.unit), right: side(true, p.rightUnit ?? p.unit) };
  }, [rows, p.unit, p.rightUnit, p.free, p.stacked, p.low, p.high, p.limits, p.band]);
  const shape = `${p.m.series.length}|${p.stacked}|${p.draw}|${isDark}|${p.colours.join()}|${p.height}|${looks}`;
  const live = useRef({ scale, rows, clean });
  live.current = { scale, rows, clean };

  useEffect(() => {
    const el = box.current!;
    const dim = (i: number): boolean => {
      const c = latest.current.chosen;
      return c >= 0 && c !== i;
    };
    const axis = {
      stroke: token('text-3'),
      font: '11px ' + getComputedStyle(document.body).fontFamily,
      ticks: { show: false },
      labelFont: '11px ' + getComputedStyle(document.body).fontFamily,
      labelSize: 18,
      filter: (_: uPlot, splits: number[]) => splits,
    };
    const u = new uPlot(
      {
        width: Math.max(120, el.clientWidth),
        height: p.height,
        padding: [10, hasRight ? 0 : 20, 0, 0],
        legend: { show: false },
        scales: {
          x: { time: false, range: () => [latest.current.fromMs, latest.current.toMs] },
          y: {
            distr: logOf() ? LOGARITHMIC : LINEAR,
            range: () => [live.current.scale.left.min, live.current.scale.left.max],
          },
          ...(hasRight
            ? {
                right: {
                  distr: logOf(true) ? LOGARITHMIC : LINEAR,
                  range: () => [live.current.scale.right.min, live.current.scale.right.max],
                } as uPlot.Scale,
              }
            : {}),
        },
        axes: [
          {
            ...axis,
            grid: { show: false },
            size: 26,
            gap: 6,
            splits: () =>
              timeTicks(latest.current.fromMs, latest.current.toMs, timeLabelCount(el.clientWidth))
                .ticks,
            values: (_, s) => {
              const { step } = timeTicks(
                latest.current.fromMs,
                latest.current.toMs,
                timeLabelCount(el.clientWidth),
              );
              return s.map((t) => timeLabel(t, step));
            },
          },
          {
            ...axis,
            grid: { stroke: token('grid'), width: 1 },
            size: labelRoom,
            gap: 8,
            label: p.axes?.left.label || undefined,
            splits: () => live.current.scale.left.ticks,
            values: (_, s) => s.map((v) => (v === 0 ? '0' : fmt(v, latest.current.unit))),
          },
          ...(hasRight
            ? [
                {
                  ...axis,
                  scale: 'right',
                  side: 1 as const,
                  grid: { show: false },
                  size: labelRoom,
                  gap: 8,
                  label: p.axes?.right.label || undefined,
                  splits: () => live.current.scale.right.ticks,
                  values: (_: uPlot, s: number[]) =>
                    s.map((v) =>
                      v === 0 ? '0' : fmt(v, latest.current.rightUnit ?? latest.current.unit),
                    ),
                },
              ]
            : []),
        ],
        series: [
          {},
          ...p.m.series.map(
            (_, i) =>
              ({
                stroke: () =>
                  dim(i)
                    ? fade(colourOf(p.colours[i]!), 0.25)
                    : p.colours[i]
                      ? colourOf(p.colours[i]!)
                      : latest.current.chosen === i
                        ? colourOf(0)
                        : fade(colourOf(0), 0.6),
                scale: look(i).right ? 'right' : 'y',
                width: drawOf(i) === 'bars' ? 0 : piled.includes(i) ? 1 : 1.5,
                spanGaps: p.connect === true,
                ...(drawOf(i) === 'points' ? { paths: () => null } : {}),
                ...(look(i).dashed ? { dash: [6, 4] } : {}),
                ...(drawOf(i) === 'bars'
                  ? {
                      paths: uPlot.paths.bars!({ size: [0.85, 48] }),
                      fill: () =>
                        fade(colourOf(p.colours[i]!), dim(i) ? 0.2 : piled.includes(i) ? 1 : 0.75),
                    }
                  : drawOf(i) === 'area' && !piled.includes(i)
                    ? { fill: () => fade(colourOf(p.colours[i]!), dim(i) ? 0.04 : 0.14) }
                    : {}),
                ...(!bars && i === piled[0]
                  ? { fill: () => fade(colourOf(p.colours[i]!), 0.5) }
                  : {}),
                points: {
                  show: drawOf(i) !== 'bars',
                  size: 5,
                  filter: (_u: uPlot, si: number) =>
                    drawOf(i) === 'points' ? null : lonely(live.current.rows[si - 1] ?? []),
                },
              }) as uPlot.Series,
          ),
        ],
        bands: bars
          ? []
          : piled.slice(1).map((i, k) => ({
              series: [i + 1, piled[k]! + 1] as [number, number],
              fill: () => fade(colourOf(p.colours[i]!), dim(i) ? 0.15 : 0.5),
            })),
        cursor: {
          drag: { x: false, y: false, setScale: false },
          points: { size: 7, fill: (_u, si) => colourOf(p.colours[si - 1] ?? 0) },
          y: false,
          focus: { prox: 1e6 },
          bind: {
            dblclick: () => () => {
              latest.current.onBrush?.(null);
              latest.current.onBack();
              return null;
            },
          },
        },
        focus: { alpha: 1 },
        hooks: {
          setCursor: [
            (c) => {
              // New data places the cross-hair anew on every chart; only this chart's own pointer counts.
              if (!mine.current) return;
              const i = c.cursor.idx ?? -1,
                inside = (c.cursor.left ?? -1) >= 0;
              setAt(inside ? i : -1);
              setLeftHalf((c.cursor.left ?? 0) < c.bbox.width / devicePixelRatio / 2);
              const t = inside && i >= 0 ? (latest.current.m.timesMs[i] ?? null) : null;
              if (t !== crossMs.peek()) crossMs.value = t;
            },
          ],
          setSeries: [(_u, i) => setNear(i == null ? -1 : i - 1)],
          drawClear: [
            (c) => {
              for (const x of latest.current.shades ?? []) paintShade(c, x);
              if (latest.current.band) paintBand(c, latest.current.band, colourOf(p.colours[0]!));
              paintMarkers(c, latest.current.markers ?? []);
              const b = latest.current.brush;
              if (b) paintBrush(c, b);
            },
          ],
          draw: [
            (c) => {
              for (const l of latest.current.limits ?? []) paintLimit(c, l, latest.current.unit);
              for (const m of latest.current.marks ?? [])
                paintMark(c, m, colourOf(latest.current.colours[m.series] ?? 0));
            },
          ],
        },
      },
      [p.m.timesMs, ...rows] as uPlot.AlignedData,
      el,
    );
    plot.current = u;
    const size = new ResizeObserver(() => {
      if (el.clientWidth)
        u.setSize({ width: Math.max(120, el.clientWidth), height: latest.current.height });
    });
    size.observe(el);
    const off = effect(() => {
      const t = crossMs.value;
      if (t == null) {
        if ((u.cursor.left ?? -1) >= 0) u.setCursor({ left: -10, top: -10 }, false);
        setAt(-1);
        return;
      }
      const i = nearest(latest.current.m.timesMs, t, latest.current.m.stepMs);
      if (i < 0 || u.cursor.idx === i) return;
      u.setCursor(
        {
          left: u.valToPos(latest.current.m.timesMs[i]!, 'x'),
          top: u.cursor.top != null && u.cursor.top >= 0 ? u.cursor.top : 20,
        },
        false,
      );
      if (!mine.current) return;
      setAt(i);
      setLeftHalf((u.cursor.left ?? 0) < u.bbox.width / devicePixelRatio / 2);
    });
    return () => {
      off();
      size.disconnect();
      u.destroy();
      plot.current = null;
    };
  }, [shape]);

  useEffect(() => {
    plot.current?.setData([p.m.timesMs, ...rows] as uPlot.AlignedData);
  }, [rows, p.fromMs, p.toMs, scale]);
  useEffect(() => {
    plot.current?.redraw(true);
  }, [p.chosen, p.brush, p.unit, p.limits, p.shades, p.markers, p.marks]);

  const wheel = (e: WheelEvent): void => {
    const u = plot.current;
    if (!e.shiftKey || !u) return;
    e.preventDefault();
    const r = u.over.getBoundingClientRect(),
      t = u.posToVal(e.clientX - r.left, 'x'),
      k = (e.deltaY || e.deltaX) > 0 ? 1.25 : 0.8;
    p.onZoom(t - (t - p.fromMs) * k, t + (p.toMs - t) * k);
  };
  const selection = useSelection({
    fromMs: p.fromMs,
    toMs: p.toMs,
    stepMs: p.m.stepMs,
    plot: () => plot.current?.over,
    queries: p.queries,
    onSelect: p.onBrush ?? ((r) => p.onZoom(r.fromMs, r.toMs)),
    onExtend: p.onBrush,
    startMs: () => p.m.timesMs.findLast((_, i) => clean.some((r) => r[i] != null)),
  });
  useEffect(() => {
    if (p.onBrush && !latest.current.brush) chartSelection.value = null;
  }, [p.brush]);
  const key = (e: KeyboardEvent): void => {
    if (e.key.startsWith('Arrow')) mine.current = true;
    if (e.key === 'Escape') p.onBrush?.(null);
    selection.keyboard.onKeyDown(e);
  };

  /** The example under the pointer. */
  const markAt = (e: MouseEvent): Mark | undefined => {
    const u = plot.current;
    if (!u || !p.marks?.length || !(e.target as Element).closest('.u-over')) return undefined;
    const r = u.over.getBoundingClientRect(),
      off = (m: Mark): number => {
        const [x, y] = placeOfMark(u, m);
        return Math.hypot(x - e.clientX + r.left, y - e.clientY + r.top);
      };
    return p.marks.filter((m) => off(m) < REACH_PX).sort((a, b) => off(a) - off(b))[0];
  };
  const leave = (): void => {
    if (!mine.current) return;
    mine.current = false;
    crossMs.value = null;
    setAt(-1);
  };

  const tip: TipRow[] =
    at < 0
      ? []
      : p.m.series
          .flatMap((s, i) => {
            const v = s.values[at];
            return v == null
              ? []
              : [{ i, name: p.names[i]!, colour: p.colours[i]!, value: v, unit: unitOf(i) }];
          })
          .sort((a, b) => b.value - a.value);
  for (const side of ['upper', 'lower'] as const) {
    const value = p.band?.[side][at];
    if (value != null)
      tip.push({
        i: p.m.series.length + tip.length,
        name: `${side} bound`,
        colour: 0,
        value,
        unit: p.unit,
      });
  }
  const upper = summarize(p.band?.upper ?? []).last,
    expected = upper == null ? '' : `, expected up to ${fmt(upper, p.unit)}`;
  const all = summarize(clean.flat());
  const words = `${p.title}: ${plural(p.m.series.length, 'series', 'series')}, ${clock(p.fromMs, p.toMs)} to ${clock(p.toMs, p.toMs)}${all.count ? `, from ${fmt(all.min, p.unit)} to ${fmt(all.max, p.unit)}` : ', no values'}${expected}${logOf() ? ', logarithmic scale' : ''}. ${SELECTION_KEYS} Press v for the table view.`;
  return (
    <div
      class="chart rel"
      ref={selection.box}
      {...selection.keyboard}
      {...selection.pointer}
      role="group"
      aria-label={words}
      onWheel={wheel}
      onKeyDown={key}
      onPointerEnter={() => {
        mine.current = true;
      }}
      onBlur={() => {
        selection.keyboard.onBlur();
        leave();
      }}
      onPointerLeave={leave}
      onPointerMove={(e) => {
        selection.pointer.onPointerMove(e);
        if (p.marks?.length && plot.current)
          plot.current.over.style.cursor = markAt(e) ? 'pointer' : '';
      }}
      onClick={(e) => {
        if (selection.wasDrag()) return;
        const mark = markAt(e);
        if (mark && !e.altKey) {
          p.onMark?.(mark);
          return;
        }
        if (
          e.detail === 1 &&
          near >= 0 &&
          (e.target as Element).classList.contains('u-over') &&
          !getSelection()?.toString() &&
          e.altKey
        )
          p.onChoose(near === p.chosen ? -1 : near);
      }}
    >
      <div ref={box} role="img" aria-label={words} />
      {selection.overlay}
      <UnusualButton title={p.title} unit={p.unit} queries={p.queries} />
      {at >= 0 && tip.length > 0 && (
        <Tip
          rows={tip.slice(0, TIP_ROWS)}
          more={tip.length - TIP_ROWS}
          bold={near}
          title={clock(p.m.timesMs[at]!, p.toMs, true)}
          full={fullTime(p.m.timesMs[at]!)}
          right={leftHalf}
          inset={PAD_LEFT + 16}
        />
      )}
    </div>
  );
}
