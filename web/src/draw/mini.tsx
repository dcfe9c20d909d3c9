// A small chart of one series: canvas, shared cross-hair, summary in words for those who do not see it.
import { effect } from '@preact/signals';
import { useContext, useEffect, useRef } from 'preact/hooks';
import { PageMarkers } from '../state/page_markers.ts';
import { clock } from '../lib/timespec.ts';
import { summarize } from '../lib/series.ts';
import { fmt, raw, show, type Unit } from '../lib/units.ts';
import { dark, token } from '../state/theme.ts';
import { crossMs, momentMs, setAbsolute, setRange } from '../state/time.ts';
import { page } from '../state/url.ts';
import { fit, pieces, strokePieces, type Line } from './canvas.ts';
import { SELECTION_KEYS, useSelection } from './selection.tsx';
import { UnusualButton } from '../parts/unusual_button.tsx';

const LEAST_PART_MS = 5000;

export interface MiniProps extends Line {
  title: string;
  unit: Unit;
  colour: number;
  fromMs: number;
  toMs: number;
  max?: number;
  /** Replaces the last point as the headline. */
  current?: number | null;
  note?: string;
  /** PromQL for "Alert when unusual". */
  query?: string;
  /** Labels the top of the value axis. */
  scale?: boolean;
  /** Where an alarm on this begins. */ alarm?: string;
  /** Where it is drawn large. */ open?: string;
}

/** The index of the sample nearest to a time, -1 when none lies within 1.5 steps. */
export function nearest(times: readonly number[], at: number, stepMs: number): number {
  let lo = 0,
    hi = times.length - 1;
  if (hi < 0) return -1;
  while (hi - lo > 1) {
    const mid = (lo + hi) >> 1;
    if (times[mid]! < at) lo = mid;
    else hi = mid;
  }
  const i = Math.abs(times[lo]! - at) <= Math.abs(times[hi]! - at) ? lo : hi;
  return Math.abs(times[i]! - at) <= 1.5 * stepMs ? i : -1;
}

const headlineOf = (p: MiniProps): number | null =>
  p.current === undefined ? lastOf(p.values) : p.current;

export function Mini(p: MiniProps) {
  const canvas = useRef<HTMLCanvasElement>(null),
    markers = useContext(PageMarkers),
    latest = useRef({ ...p, markers }),
    value = useRef<HTMLElement>(null),
    unit = useRef<HTMLElement>(null),
    title = useRef<HTMLAnchorElement>(null),
    mine = useRef(false);
  latest.current = { ...p, markers };
  const sum = summarize(p.values);
  const now = show(headlineOf(p), p.unit);

  const draw = (): void => {
    const q = latest.current,
      at = crossMs.peek(),
      box = canvas.current && fit(canvas.current);
    const hit = at == null ? -1 : nearest(q.timesMs, at, q.stepMs);
    const shown =
      at == null ? show(headlineOf(q), q.unit) : show(hit < 0 ? null : q.values[hit], q.unit);
    if (value.current) value.current.textContent = shown.text;
    if (unit.current) unit.current.textContent = shown.unit;
    if (!box) return;
    const { g, w, h } = box,
      high = Math.max(summarize(q.values).max ?? 0, 0);
    // A fixed top (100 %, all memory) only while the data would not be hidden at the bottom of it.
    const top = q.max && high > q.max * 0.04 ? Math.max(q.max, high) : high * 1.08 || 1;
    const x = (t: number): number => ((t - q.fromMs) / Math.max(1, q.toMs - q.fromMs)) * w,
      y = (v: number): number => h - 1 - (Math.max(0, v) / top) * (h - 3);
    strokePieces(g, pieces(q, x, y), token('s' + q.colour), h);
    g.fillStyle = token('bronze');
    for (const { atMs } of q.markers ?? [])
      for (let dash = 0; dash < h; dash += 6) g.fillRect(Math.round(x(atMs)), dash, 1, 3);
    if (q.scale && high > 0 && !mine.current) {
      g.fillStyle = token('grid');
      g.fillRect(0, Math.round(y(top)), w, 1);
      g.font = `10px ${getComputedStyle(canvas.current!).fontFamily}`;
      g.fillStyle = token('text-3');
      g.textBaseline = 'top';
      g.textAlign = 'left';
      g.fillText(fmt(top, q.unit), 0, y(top) + 3);
    }
    if (at != null && at >= q.fromMs && at <= q.toMs) {
      g.strokeStyle = token('text-3');
      g.lineWidth = 1;
      g.setLineDash([3, 3]);
      g.beginPath();
      g.moveTo(Math.round(x(at)) + 0.5, 0);
      g.lineTo(Math.round(x(at)) + 0.5, h);
      g.stroke();
      g.setLineDash([]);
      // The chart under the pointer says the time for all of them.
      if (mine.current) {
        const words = clock(at, q.toMs, true);
        g.font = `11px ${getComputedStyle(canvas.current!).fontFamily}`;
        g.fillStyle = token('text-2');
        g.textBaseline = 'top';
        g.textAlign = x(at) > w / 2 ? 'right' : 'left';
        g.fillText(words, x(at) + (x(at) > w / 2 ? -5 : 5), 0);
      }
      const v = hit < 0 ? null : q.values[hit];
      if (v != null) {
        g.fillStyle = token('s' + q.colour);
        g.beginPath();
        g.arc(x(q.timesMs[hit]!), y(v), 3, 0, 7);
        g.fill();
      }
    }
  };
  useEffect(draw, [p.values, p.current, p.fromMs, p.toMs, p.unit, p.max, markers]);
  useEffect(() => {
    const off = effect(() => {
      void crossMs.value;
      void dark.value;
      draw();
    });
    const seen = new ResizeObserver(draw);
    seen.observe(canvas.current!);
    return () => {
      off();
      seen.disconnect();
    };
  }, []);

  const queries = p.query ? [{ query: p.query }] : [];
  const selection = useSelection({
    fromMs: p.fromMs,
    toMs: p.toMs,
    stepMs: p.stepMs,
    plot: () => canvas.current,
    queries,
    onSelect({ fromMs, toMs }) {
      if (toMs - fromMs >= LEAST_PART_MS) setAbsolute(fromMs, toMs);
    },
  });
  const over = (e: PointerEvent): void => {
    mine.current = true;
    crossMs.value = selection.timeAt(e);
  };
  const leave = (): void => {
    mine.current = false;
    crossMs.value = momentMs.peek();
  };
  const key = (e: KeyboardEvent): void => {
    mine.current = true;
    selection.keyboard.onKeyDown(e);
    if (e.key === 'Enter' && !e.defaultPrevented) title.current?.click();
  };
  const words = sum.count
    ? `${p.title}: now ${fmt(sum.last, p.unit)}, min ${fmt(sum.min, p.unit)}, max ${fmt(sum.max, p.unit)}, ${clock(p.fromMs, p.toMs, true)} to ${clock(p.toMs, p.toMs, true)}`
    : `${p.title}: ${p.note ?? 'no data in this range'}`;
  return (
    <div class="mini" ref={selection.box} {...selection.pointer}>
      <div class="t">
        {p.open ? (
          <a ref={title} class="mini-t" href={p.open} title={`Open ${p.title} in Metrics`}>
            {p.title}
          </a>
        ) : (
          <span title={p.title}>{p.title}</span>
        )}
        <b ref={value} title={sum.last == null ? undefined : raw(sum.last, p.unit)}>
          {now.text}
        </b>
        <small ref={unit}>{now.unit}</small>
      </div>
      {p.alarm && (
        <a
          class="ctl sm ghost icon mini-a"
          href={p.alarm}
          aria-label={`Alarm on ${p.title}`}
          title="Alarm on this"
        >
          <svg class="ico s" aria-hidden="true">
            <use href="#i-alarms" />
          </svg>
        </a>
      )}
      <canvas
        ref={canvas}
        role="img"
        aria-label={words}
        aria-description={SELECTION_KEYS}
        {...selection.keyboard}
        onPointerMove={over}
        onPointerLeave={leave}
        onDblClick={() => {
          if (page.value?.range) setRange(page.value.range);
        }}
        onKeyDown={key}
        onBlur={() => {
          selection.keyboard.onBlur();
          leave();
        }}
      />
      {selection.overlay}
      <UnusualButton title={p.title} unit={p.unit} queries={queries} />
      {sum.count === 0 && <span class="mini-none">{p.note ?? 'no data in this range'}</span>}
    </div>
  );
}
const lastOf = (v: readonly (number | null)[]): number | null => {
  for (let i = v.length - 1; i >= Math.max(0, v.length - 3); i--) if (v[i] != null) return v[i]!;
  return null;
};
