// The whole trace in a strip; what the waterfall shows of it lies between two handles.
import { useEffect, useRef } from 'preact/hooks';
import type { Trace } from '../lib/trace/arrange.ts';
import { fmt } from '../lib/units.ts';
import { dark } from '../state/theme.ts';
import { fit } from './canvas.ts';
import { colourOf } from './paint.ts';
import type { Zoom } from './waterfall.tsx';

const PAD = 3,
  LEAST = 0.0005; // of the whole

export function MiniMap({
  t,
  colours,
  zoom,
  onZoom,
}: {
  t: Trace;
  colours: ReadonlyMap<string, number>;
  zoom: Zoom;
  onZoom: (z: Zoom) => void;
}) {
  const box = useRef<HTMLDivElement>(null),
    canvas = useRef<HTMLCanvasElement>(null),
    held = useRef<{ what: 'from' | 'to' | 'new'; startMs: number } | null>(null),
    whole = Math.max(1e-6, t.tookMs),
    isDark = dark.value;
  const draw = (): void => {
    const f = canvas.current && fit(canvas.current);
    if (!f) return;
    const { g, w, h } = f,
      n = t.spans.length,
      each = (h - 2 * PAD) / Math.max(n, 8);
    // Lines that lie on each other would mix to grey.
    g.globalAlpha = each < 1 ? 1 : 0.85;
    const painted = new Map<string, string>();
    for (let i = 0; i < n; i++) {
      const service = t.services[i]!;
      let colour = painted.get(service);
      if (!colour) {
        colour = colourOf(colours.get(service) ?? 0);
        painted.set(service, colour);
      }
      g.fillStyle = colour;
      g.fillRect(
        (t.at[i]! / whole) * w,
        PAD + i * each,
        Math.max(1.5, (t.took[i]! / whole) * w),
        Math.max(0.8, Math.min(2.4, each * 0.75)),
      );
    }
  };
  useEffect(draw, [t, colours, isDark]);
  useEffect(() => {
    const seen = new ResizeObserver(draw);
    seen.observe(canvas.current!);
    return () => seen.disconnect();
  }, [t, colours]);

  const at = (e: PointerEvent): number => {
    const r = box.current!.getBoundingClientRect();
    return Math.max(0, Math.min(1, (e.clientX - r.left) / r.width)) * whole;
  };
  const put = (a: number, b: number): void => {
    const from = Math.max(0, Math.min(a, b)),
      to = Math.min(whole, Math.max(a, b));
    if (to - from >= whole * LEAST) onZoom({ fromMs: from, toMs: to });
  };
  const move = (e: PointerEvent): void => {
    const h = held.current;
    if (!h) return;
    if (h.what === 'from') put(Math.min(at(e), zoom.toMs - whole * LEAST), zoom.toMs);
    else if (h.what === 'to') put(zoom.fromMs, Math.max(at(e), zoom.fromMs + whole * LEAST));
    else if (Math.abs(at(e) - h.startMs) > whole * 0.005) put(h.startMs, at(e));
  };
  const Handle = ({ side }: { side: 'from' | 'to' }) => {
    const ms = side === 'from' ? zoom.fromMs : zoom.toMs;
    return (
      <span
        class="mm-h"
        role="slider"
        tabIndex={0}
        data-arrows
        aria-label={side === 'from' ? 'Visible range start' : 'Visible range end'}
        aria-valuemin={0}
        aria-valuemax={whole}
        aria-valuenow={ms}
        aria-valuetext={fmt(ms, 'milliseconds')}
        style={{ left: `${(ms / whole) * 100}%` }}
        onPointerDown={(e) => {
          e.stopPropagation();
          box.current!.setPointerCapture(e.pointerId);
          held.current = { what: side, startMs: ms };
        }}
        onKeyDown={(e) => {
          const d = e.key === 'ArrowRight' ? 1 : e.key === 'ArrowLeft' ? -1 : 0;
          if (!d) return;
          e.preventDefault();
          e.stopPropagation();
          const next = ms + (d * whole) / 50;
          if (side === 'from') put(Math.min(next, zoom.toMs - whole * LEAST), zoom.toMs);
          else put(zoom.fromMs, Math.max(next, zoom.fromMs + whole * LEAST));
        }}
      />
    );
  };
  return (
    <div
      class="mm"
      role="group"
      aria-label="Visible time range"
      ref={box}
      title="Drag to zoom, double-click to reset"
      onPointerDown={(e) => {
        if (e.button) return;
        box.current!.setPointerCapture(e.pointerId);
        held.current = { what: 'new', startMs: at(e) };
      }}
      onPointerMove={move}
      onPointerUp={() => {
        held.current = null;
      }}
      onPointerCancel={() => {
        held.current = null;
      }}
      onDblClick={() => onZoom({ fromMs: 0, toMs: whole })}
    >
      <canvas ref={canvas} />
      <i class="mm-s" style={{ left: 0, width: `${(zoom.fromMs / whole) * 100}%` }} />
      <i class="mm-s" style={{ right: 0, width: `${(1 - zoom.toMs / whole) * 100}%` }} />
      {Handle({ side: 'from' })}
      {Handle({ side: 'to' })}
    </div>
  );
}
