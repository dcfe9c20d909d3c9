// Durations over time: many traces are a heat map, few are dots, and errors are triangles. A brush chooses times and durations.
import { useEffect, useRef, useState } from 'preact/hooks';
import { timeLabel, timeTicks } from '../lib/ticks.ts';
import { clock } from '../lib/timespec.ts';
import { p95OfSpans } from '../lib/percentile_query.ts';
import { fmt, plural } from '../lib/units.ts';
import { UnusualButton } from '../parts/unusual_button.tsx';
import { dark, token } from '../state/theme.ts';
import { fit } from './canvas.ts';
import { fade } from './paint.ts';
import { SELECTION_KEYS, useSelection } from './selection.tsx';

/** Column, row, how many, how many with errors, an example. */
export type Cell = readonly [number, number, number, number, string];
export interface Grid {
  fromMs: number;
  columnMs: number;
  columns: number;
  rowsPerDecade: number;
  cells: readonly Cell[];
}
export interface Brushed {
  fromMs: number;
  toMs: number;
  shortestMs: number;
  longestMs: number;
}

const LEFT = 56,
  RIGHT = 16,
  TOP = 8,
  BOTTOM = 20,
  ROWS_LEAST = 12,
  CLICK_PX = 4;
/** The lower end of a row. */
export const rowMs = (row: number, perDecade: number): number => 10 ** (row / perDecade) / 1000;

export function Durations({
  grid,
  query,
  height,
  what,
  marked,
  onBrush,
  onOpen,
}: {
  grid: Grid;
  /** The TraceQL search. */
  query: string;
  height: number;
  what: string;
  /** A box that stays drawn. */
  marked?: Brushed | null;
  onBrush: (b: Brushed) => void;
  onOpen: (id: string) => void;
}) {
  const canvas = useRef<HTMLCanvasElement>(null),
    [tip, setTip] = useState<{ x: number; y: number; cell: Cell } | null>(null),
    [drag, setDrag] = useState<{ x0: number; y0: number; x: number; y: number } | null>(null);
  const rows = grid.cells.map((c) => c[1]),
    low = Math.max(0, rows.reduce((a, b) => Math.min(a, b), Infinity) - 1),
    high = Math.max(low + ROWS_LEAST, rows.reduce((a, b) => Math.max(a, b), 0) + 2),
    most = grid.cells.reduce((m, c) => Math.max(m, c[2]), 1),
    toMs = grid.fromMs + grid.columns * grid.columnMs,
    isDark = dark.value;
  const place = (w: number, h: number) => {
    const cw = (w - LEFT - RIGHT) / grid.columns,
      rh = (h - TOP - BOTTOM) / (high - low);
    return {
      cw,
      rh,
      x: (column: number): number => LEFT + column * cw,
      y: (row: number): number => h - BOTTOM - (row - low) * rh,
      column: (x: number): number => (x - LEFT) / cw,
      row: (y: number): number => low + (h - BOTTOM - y) / rh,
    };
  };
  const draw = (): void => {
    const f = canvas.current && fit(canvas.current);
    if (!f) return;
    const { g, w, h } = f,
      p = place(w, h),
      bronze = token('bronze'),
      alarm = token('alarm');
    g.font = '11px ' + getComputedStyle(canvas.current!).fontFamily;
    g.textBaseline = 'middle';
    g.textAlign = 'right';
    // Lines at 1 ms, 10 ms, 100 ms: as many as have room.
    const every = Math.max(1, Math.ceil(18 / (p.rh * grid.rowsPerDecade)));
    for (let d = 0; d * grid.rowsPerDecade <= high; d += every) {
      const row = d * grid.rowsPerDecade;
      if (row < low) continue;
      const y = Math.round(p.y(row)) + 0.5;
      g.strokeStyle = token('grid');
      g.beginPath();
      g.moveTo(LEFT, y);
      g.lineTo(w - RIGHT, y);
      g.stroke();
      g.fillStyle = token('text-3');
      g.fillText(fmt(rowMs(row, grid.rowsPerDecade), 'milliseconds'), LEFT - 8, y);
    }
    const { step, ticks } = timeTicks(grid.fromMs, toMs, w < 500 ? 4 : 8);
    g.textAlign = 'center';
    g.fillStyle = token('text-3');
    for (const t of ticks)
      g.fillText(
        timeLabel(t, step),
        Math.min(w - 24, Math.max(LEFT, LEFT + ((t - grid.fromMs) / grid.columnMs) * p.cw)),
        h - 8,
      );
    for (const [column, row, count, errors] of grid.cells) {
      const x = p.x(column),
        y = p.y(row + 1);
      if (count > errors) {
        g.fillStyle = fade(bronze, 0.3 + 0.7 * Math.sqrt(count / most));
        if (most < 4) {
          g.beginPath();
          g.arc(x + p.cw / 2, y + p.rh / 2, 2.5, 0, 7);
          g.fill();
        } else g.fillRect(x, y, Math.max(1.5, p.cw - 1), Math.max(1.5, p.rh - (p.rh > 4 ? 1 : 0)));
      }
    }
    // Above the others, and told apart by their shape, too.
    g.fillStyle = alarm;
    g.strokeStyle = token('surface');
    for (const [column, row, , errors] of grid.cells) {
      if (!errors) continue;
      const x = p.x(column) + p.cw / 2,
        y = p.y(row + 0.5);
      g.beginPath();
      g.moveTo(x, y - 4.5);
      g.lineTo(x + 4.5, y + 3.5);
      g.lineTo(x - 4.5, y + 3.5);
      g.closePath();
      g.stroke();
      g.fill();
    }
    const box = drag ?? (marked && boxOf(marked, p, w, h));
    if (box) {
      const x = Math.min(box.x0, box.x),
        y = Math.min(box.y0, box.y),
        wide = Math.abs(box.x - box.x0),
        tall = Math.abs(box.y - box.y0);
      g.fillStyle = fade(bronze, 0.12);
      g.fillRect(x, y, wide, tall);
      g.strokeStyle = bronze;
      g.strokeRect(x + 0.5, y + 0.5, wide, tall);
    }
  };
  /** Within the picture, whatever lies outside it. */
  const boxOf = (m: Brushed, p: ReturnType<typeof place>, w: number, h: number) => {
    const x = (ms: number): number =>
        Math.max(LEFT, Math.min(w - RIGHT, p.x((ms - grid.fromMs) / grid.columnMs))),
      y = (ms: number): number =>
        Math.max(
          TOP,
          Math.min(h - BOTTOM, p.y(Math.log10(Math.max(1e-9, ms * 1000)) * grid.rowsPerDecade)),
        );
    return { x0: x(m.fromMs), x: x(m.toMs), y0: y(m.shortestMs), y: y(m.longestMs) };
  };
  useEffect(draw, [grid, isDark, drag, JSON.stringify(marked)]);
  useEffect(() => {
    const seen = new ResizeObserver(draw);
    seen.observe(canvas.current!);
    return () => seen.disconnect();
  });

  const at = (e: PointerEvent): { x: number; y: number; w: number; h: number } => {
    const r = canvas.current!.getBoundingClientRect();
    return {
      x: Math.max(LEFT, Math.min(r.width - RIGHT, e.clientX - r.left)),
      y: Math.max(TOP, Math.min(r.height - BOTTOM, e.clientY - r.top)),
      w: r.width,
      h: r.height,
    };
  };
  /** The nearest cell within the reach of a pointer. */
  const near = (e: PointerEvent): Cell | null => {
    const { x, y, w, h } = at(e),
      p = place(w, h);
    let best: Cell | null = null,
      least = 9;
    for (const c of grid.cells) {
      const off = Math.max(
        Math.abs(p.x(c[0] + 0.5) - x) - p.cw / 2,
        Math.abs(p.y(c[1] + 0.5) - y) - p.rh / 2,
      );
      if (off < least || (off === least && c[3])) {
        best = c;
        least = off;
      }
    }
    return best;
  };
  const move = (e: PointerEvent): void => {
    const { x, y, w } = at(e);
    if (drag) {
      setDrag({ ...drag, x, y });
      return;
    }
    const cell = near(e);
    setTip(cell && { x: Math.min(x + 14, w - 250), y: y + 14, cell });
  };
  const queries = [{ query: p95OfSpans(query), language: 'traceql' }] as const;
  // The pointer selects durations as well, so it has its own handlers.
  const selection = useSelection({
    fromMs: grid.fromMs,
    toMs,
    stepMs: grid.columnMs,
    plot: () => canvas.current,
    margins: [LEFT, RIGHT],
    queries,
    onSelect: (r) => onBrush({ ...r, shortestMs: 0, longestMs: Infinity }),
  });
  const up = (e: PointerEvent): void => {
    if (!drag) return;
    const { x, y, w, h } = at(e),
      p = place(w, h);
    setDrag(null);
    if (Math.hypot(x - drag.x0, y - drag.y0) < CLICK_PX) {
      const cell = near(e);
      if (cell) onOpen(cell[4]);
      return;
    }
    const time = (px: number): number => grid.fromMs + p.column(px) * grid.columnMs,
      took = (px: number): number => rowMs(p.row(px), grid.rowsPerDecade),
      flat = Math.abs(y - drag.y0) < 3 * CLICK_PX;
    const box = {
      fromMs: time(Math.min(x, drag.x0)),
      toMs: time(Math.max(x, drag.x0)),
      shortestMs: flat ? 0 : took(Math.max(y, drag.y0)),
      longestMs: flat || Math.min(y, drag.y0) <= TOP ? Infinity : took(Math.min(y, drag.y0)),
    };
    selection.select(box, onBrush);
  };
  const all = grid.cells.reduce((n, c) => n + c[2], 0),
    failed = grid.cells.reduce((n, c) => n + c[3], 0);
  return (
    <div class="rel dur" ref={selection.box}>
      <canvas
        ref={canvas}
        style={{ height: `${height}px` }}
        role="img"
        aria-label={`Durations over time: ${plural(all, what)}, ${plural(failed, 'error')}. ${SELECTION_KEYS} Press v for the table view.`}
        {...selection.keyboard}
        onPointerDown={(e) => {
          if (e.button) return;
          const { x, y } = at(e);
          canvas.current!.setPointerCapture(e.pointerId);
          setTip(null);
          setDrag({ x0: x, y0: y, x, y });
        }}
        onPointerMove={move}
        onPointerUp={up}
        onPointerCancel={() => setDrag(null)}
        onPointerLeave={() => setTip(null)}
      />
      {selection.overlay}
      <UnusualButton title="Span duration p95" unit="seconds" queries={queries} />
      {tip && !drag && (
        <div class="tip" style={{ left: `${tip.x}px`, top: `${tip.y}px` }}>
          <div class="t">{clock(grid.fromMs + tip.cell[0] * grid.columnMs, toMs, true)}</div>
          <b>{plural(tip.cell[2], what)}</b> from{' '}
          {fmt(rowMs(tip.cell[1], grid.rowsPerDecade), 'milliseconds')} to{' '}
          {fmt(rowMs(tip.cell[1] + 1, grid.rowsPerDecade), 'milliseconds')}
          {tip.cell[3] > 0 && <div class="c-alarm">{tip.cell[3]} with errors</div>}
          <div class="t">
            Click to open the {tip.cell[3] ? 'failed' : 'slowest'} one, drag to select
          </div>
        </div>
      )}
    </div>
  );
}
