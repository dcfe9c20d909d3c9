// A flame graph from the root down: equal calls are one box, as wide as the time spent in them and below.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { flameOf, type Call } from '../lib/trace/operations.ts';
import { fmt, plural } from '../lib/units.ts';
import { dark, token } from '../state/theme.ts';
import { fit } from './canvas.ts';
import { colourOf } from './paint.ts';

const ROW_PX = 22,
  LEAST_PX = 0.4,
  TEXT_PX = 28,
  // Canvases have an end; deeper calls are in the waterfall.
  DEPTH_MOST = 600;

/** The texts of a flame graph. The functions take the index of a call. */
export interface FlameTexts {
  /** For screen readers. */
  summary: string;
  label: (call: number) => string;
  detail: (call: number) => string;
}
/** The appearance of a call that replaces its service's colour. */
export interface FlameStyle {
  colour: number;
  opacity: number;
  /** Follows the label. */
  note: string;
}
const spanTexts = (calls: readonly Call[]): FlameTexts => ({
  summary: `Flame graph of ${plural(calls.length, 'call')}. The Operations tab shows the same data as a table.`,
  label: (i) => `${calls[i]!.service} ${calls[i]!.name}`,
  detail: (i) => {
    const { total, count, self } = calls[i]!;
    return `${fmt(total, 'milliseconds')} in ${plural(count, 'call')}, ${fmt(self, 'milliseconds')} self time`;
  },
});

/** The labels from the root to a call. Unlike its index, they identify the call in refreshed data. */
function pathTo(calls: readonly Call[], texts: FlameTexts, call: number): string[] {
  const path: string[] = [];
  for (let i = call; i >= 0; i = calls[i]!.parent) path.unshift(texts.label(i));
  return path;
}
function callAt(calls: readonly Call[], texts: FlameTexts, path: readonly string[]): number {
  let at = -1;
  for (const label of path) {
    const parent = at;
    at = calls.findIndex((c, i) => c.parent === parent && texts.label(i) === label);
    if (at < 0) break;
  }
  return at;
}

export function Flame({
  calls,
  colours,
  texts = spanTexts(calls),
  styleOf,
  onOpen,
}: {
  calls: readonly Call[];
  colours: ReadonlyMap<string, number>;
  texts?: FlameTexts;
  styleOf?: (call: number) => FlameStyle;
  /** A click enlarges a call and gives a span of it. */
  onOpen?: (span: number) => void;
}) {
  const canvas = useRef<HTMLCanvasElement>(null),
    [focusPath, setFocusPath] = useState<string[]>([]),
    focus = useMemo(() => callAt(calls, texts, focusPath), [calls, focusPath]),
    setFocus = (call: number): void => setFocusPath(pathTo(calls, texts, call)),
    [tip, setTip] = useState<{ x: number; y: number; call: number } | null>(null),
    isDark = dark.value,
    { from, width } = useMemo(() => flameOf(calls), [calls]),
    depth = Math.min(
      DEPTH_MOST,
      calls.reduce((m, c) => Math.max(m, c.depth), 0),
    ),
    left = focus < 0 ? 0 : from[focus]!,
    share = focus < 0 ? 1 : width[focus]! || 1;
  const draw = (): void => {
    const f = canvas.current && fit(canvas.current);
    if (!f) return;
    const { g, w } = f;
    g.font = '11px ' + getComputedStyle(canvas.current!).fontFamily;
    g.textBaseline = 'middle';
    calls.forEach((c, i) => {
      const x0 = Math.max(0, ((from[i]! - left) / share) * w),
        x1 = Math.min(w, ((from[i]! + width[i]! - left) / share) * w),
        y = c.depth * ROW_PX;
      if (x1 - x0 < LEAST_PX || c.depth > DEPTH_MOST) return;
      const style = styleOf?.(i);
      g.fillStyle = colourOf(style?.colour ?? colours.get(c.service) ?? 0);
      g.globalAlpha = style?.opacity ?? 0.28;
      g.fillRect(x0, y, Math.max(1, x1 - x0 - 1), ROW_PX - 2);
      g.globalAlpha = 1;
      g.fillRect(x0, y, Math.min(3, Math.max(1, x1 - x0 - 1)), ROW_PX - 2);
      if (c.errors) {
        g.fillStyle = token('alarm');
        g.fillRect(x0, y + ROW_PX - 4, Math.max(1, x1 - x0 - 1), 2);
      }
      if (x1 - x0 < TEXT_PX) return;
      g.save();
      g.beginPath();
      g.rect(x0, y, x1 - x0 - 4, ROW_PX);
      g.clip();
      g.fillStyle = token('text');
      g.fillText(`${texts.label(i)}  ${style?.note ?? ''}`, x0 + 8, y + ROW_PX / 2 - 1);
      g.restore();
    });
  };
  useEffect(draw, [calls, colours, isDark, focus]);
  useEffect(() => {
    const seen = new ResizeObserver(draw);
    seen.observe(canvas.current!);
    return () => seen.disconnect();
  });
  const under = (e: MouseEvent): number => {
    const r = canvas.current!.getBoundingClientRect(),
      x = ((e.clientX - r.left) / r.width) * share + left,
      row = Math.floor((e.clientY - r.top) / ROW_PX);
    return calls.findIndex((c, i) => c.depth === row && from[i]! <= x && x < from[i]! + width[i]!);
  };
  const c = tip && calls[tip.call];
  return (
    <div class="flame rel">
      {focus >= 0 && (
        <button type="button" class="ctl sm" onClick={() => setFocus(-1)}>
          Reset focus from {texts.label(focus)}
        </button>
      )}
      <canvas
        ref={canvas}
        role="img"
        aria-label={texts.summary}
        style={{ height: `${(depth + 1) * ROW_PX}px` }}
        onPointerMove={(e) => {
          const r = canvas.current!.getBoundingClientRect(),
            call = under(e);
          setTip(
            call < 0
              ? null
              : {
                  x: Math.min(e.clientX - r.left + 12, r.width - 260),
                  y: e.clientY - r.top + 14,
                  call,
                },
          );
        }}
        onPointerLeave={() => setTip(null)}
        onClick={(e) => {
          const call = under(e);
          if (call < 0) return;
          setFocus(call === focus ? -1 : call);
          onOpen?.(calls[call]!.example);
        }}
      />
      {tip && c && (
        <div class="tip" style={{ left: `${tip.x}px`, top: `${tip.y}px` }}>
          <div class="t">{c.service}</div>
          <b>{c.name}</b>
          <div>{texts.detail(tip.call)}</div>
        </div>
      )}
    </div>
  );
}
