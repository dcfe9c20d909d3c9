// The spans of a trace over time. Bars are on one canvas as large as what is on screen, names are in the page for the visible
// rows only, so 100,000 spans scroll like fifty.
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { CriticalPath } from '../lib/trace/critical.ts';
import type { Trace } from '../lib/trace/arrange.ts';
import { niceStep } from '../lib/ticks.ts';
import { fmt, plural } from '../lib/units.ts';
import { Glyph } from '../parts/state.tsx';
import { dark, token } from '../state/theme.ts';
import { colourOf } from './paint.ts';
import { fit } from './canvas.ts';

export interface Zoom {
  fromMs: number;
  toMs: number;
}
export const ROW_PX = 24;
const BAR_PX = 10,
  INDENT_PX = 14,
  INDENTS_MOST = 12,
  SLACK = 4,
  RIGHT = 12;

/** Lines at even times within the zoom. */
export function ticksOf(z: Zoom, widthPx: number): number[] {
  const step = niceStep((z.toMs - z.fromMs) / Math.max(1, widthPx / 110)),
    out: number[] = [];
  for (let v = Math.ceil(z.fromMs / step) * step; v < z.toMs && out.length < 50; v += step)
    out.push(v);
  return out;
}

export interface WaterfallProps {
  t: Trace;
  rows: Int32Array;
  folded: ReadonlySet<number>;
  path: CriticalPath;
  colours: ReadonlyMap<string, number>;
  zoom: Zoom;
  /** Index of a span, -1 for none. */
  selected: number;
  found: ReadonlySet<number>;
  onSelect: (span: number) => void;
  onFold: (span: number, fold: boolean) => void;
  /** Its calls are not here yet. */
  onMore: (span: number) => void;
  /** Beside the heading of the names. */
  head: ComponentChildren;
}

export function Waterfall(p: WaterfallProps) {
  const { t, rows, zoom } = p,
    box = useRef<HTMLDivElement>(null),
    canvas = useRef<HTMLCanvasElement>(null),
    [scroll, setScroll] = useState(0),
    [view, setView] = useState({ h: 400, w: 600 }),
    isDark = dark.value;
  const first = Math.max(0, Math.floor(scroll / ROW_PX) - SLACK),
    last = Math.min(rows.length, Math.ceil((scroll + view.h) / ROW_PX) + SLACK),
    ticks = ticksOf(zoom, view.w);

  useLayoutEffect(() => {
    const measure = (): void =>
      setView({ h: box.current?.clientHeight ?? 400, w: canvas.current?.clientWidth ?? 600 });
    const seen = new ResizeObserver(measure);
    measure(); // so that the first frame has all visible rows
    seen.observe(box.current!);
    return () => seen.disconnect();
  }, []);
  // Whatever chooses a span brings it into view.
  useEffect(() => {
    const b = box.current!,
      i = rows.indexOf(p.selected),
      top = i * ROW_PX;
    if (i < 0) return;
    if (top < b.scrollTop) b.scrollTop = top;
    else if (top + ROW_PX > b.scrollTop + b.clientHeight)
      b.scrollTop = top + ROW_PX - b.clientHeight;
  }, [p.selected, rows]);

  useLayoutEffect(() => {
    const f = canvas.current && fit(canvas.current);
    if (!f) return;
    const { g, h } = f,
      w = f.w - RIGHT,
      scale = w / Math.max(1e-9, zoom.toMs - zoom.fromMs),
      x = (ms: number): number => (ms - zoom.fromMs) * scale,
      text = token('text'),
      quiet = token('text-2');
    g.strokeStyle = token('grid');
    g.beginPath();
    for (const v of ticks) {
      const at = Math.round(x(v)) + 0.5;
      g.moveTo(at, 0);
      g.lineTo(at, h);
    }
    g.stroke();
    g.font = '11px ' + getComputedStyle(canvas.current!).fontFamily;
    g.textBaseline = 'middle';
    for (let r = first; r < last; r++) {
      const i = rows[r]!,
        y = r * ROW_PX - scroll,
        from = x(t.at[i]!),
        to = x(t.at[i]! + t.took[i]!),
        x0 = Math.max(0, Math.min(w, from)),
        x1 = Math.max(x0 + (to < 0 || from > w ? 0 : 1.5), Math.min(w, to)),
        words = fmt(t.took[i]!, 'milliseconds');
      if (x1 > x0) {
        g.fillStyle = colourOf(p.colours.get(t.services[i]!) ?? 0);
        g.globalAlpha = 0.9;
        g.fillRect(x0, y + 7, x1 - x0, BAR_PX);
        g.globalAlpha = 1;
      }
      g.fillStyle = text;
      for (const [a, b] of p.path.parts.get(i) ?? []) {
        const s = Math.max(0, x(a)),
          e = Math.min(w, x(b));
        if (e > 0 && s < w) g.fillRect(s, y + 18.5, Math.max(1.5, e - s), 2);
      }
      // Beside the bar where there is room, else on it.
      const wide = g.measureText(words).width;
      g.textAlign = 'left';
      g.fillStyle = quiet;
      if (to < 0) g.fillText('‹ ' + words, 4, y + 12);
      else if (from > w) {
        g.textAlign = 'right';
        g.fillText(words + ' ›', w - 4, y + 12);
      } else if (x1 + 8 + wide <= w) g.fillText(words, x1 + 6, y + 12);
      else if (x0 - 8 - wide >= 0) g.fillText(words, x0 - 6 - wide, y + 12);
      else {
        g.fillStyle = 'rgba(15, 17, 20, 0.62)';
        g.fillRect(x1 - wide - 12, y + 5, wide + 8, 14);
        g.fillStyle = '#fff';
        g.fillText(words, x1 - wide - 8, y + 12);
      }
    }
  });

  const arrows = (e: KeyboardEvent): void => {
    const i = p.selected;
    if (i < 0 || (e.key !== 'ArrowLeft' && e.key !== 'ArrowRight')) return;
    e.preventDefault();
    e.stopPropagation();
    const closed = p.folded.has(i),
      fold = e.key === 'ArrowLeft';
    if (t.children[i] && fold !== closed) p.onFold(i, fold);
    else if (fold && t.parent[i]! >= 0) p.onSelect(t.parent[i]!);
    else if (!fold && t.children[i]) p.onSelect(i + 1);
  };
  // One listener for all rows, which come and go while it scrolls.
  const click = (e: MouseEvent): void => {
    const on = e.target as Element,
      row = on.closest('[role=treeitem]'),
      i = Number(row?.id.slice('span-'.length));
    if (!row) return;
    if (on.closest('.kids.more')) p.onMore(i);
    else if (on.closest('.kids:not(.none)')) p.onFold(i, !p.folded.has(i));
    else p.onSelect(i);
  };
  return (
    <div class="wf-box">
      <div class="wfh">
        <span class="wfh-n">
          <span>Service and operation</span>
          {p.head}
        </span>
        <span class="rel" aria-hidden="true">
          {ticks.map((v) => (
            <span
              key={v}
              class="wft"
              style={{ left: `${((v - zoom.fromMs) / (zoom.toMs - zoom.fromMs)) * 100}%` }}
            >
              {v ? fmt(v, 'milliseconds') : '0'}
            </span>
          ))}
        </span>
      </div>
      <div
        class="wf"
        ref={box}
        role="tree"
        aria-label="Spans"
        tabIndex={0}
        aria-activedescendant={p.selected >= 0 ? `span-${p.selected}` : undefined}
        data-dark={isDark}
        onKeyDown={arrows}
        onClick={click}
        onScroll={(e) => setScroll(e.currentTarget.scrollTop)}
      >
        <div class="wf-pad" role="presentation" style={{ height: `${rows.length * ROW_PX}px` }}>
          <canvas class="wf-c" ref={canvas} style={{ height: `${view.h}px` }} />
          <div
            class="wf-win"
            role="presentation"
            style={{ transform: `translateY(${first * ROW_PX}px)` }}
          >
            {Array.from(rows.subarray(first, last), (i, k) => (
              <Row key={i} p={p} i={i} even={(first + k) % 2 === 1} />
            ))}
          </div>
        </div>
      </div>
    </div>
  );
}

const Left = ({ n }: { n: number }) => (
  <span class="kids shut more" title={`Show this subtree with ${plural(n, 'more span')}`}>
    +{fmt(n)}
  </span>
);

function Row({ p, i, even }: { p: WaterfallProps; i: number; even: boolean }) {
  const { t } = p,
    s = t.spans[i]!,
    closed = p.folded.has(i),
    left = t.left?.[i] ?? 0,
    below = s.below ?? t.after[i]! - i - 1, // also those that are not here yet
    chosen = p.selected === i,
    colour = p.colours.get(t.services[i]!) || 8;
  return (
    <div
      id={`span-${i}`}
      class={`wrow${even ? ' even' : ''}${chosen ? ' sel' : ''}${p.found.has(i) ? ' hit' : ''}`}
      role="treeitem"
      aria-level={t.depth[i]! + 1}
      aria-expanded={t.children[i] ? !closed : undefined}
      aria-selected={chosen}
      tabIndex={-1}
    >
      <div class="nm" title={`${t.services[i]} ${s.name}`}>
        <span
          class="wf-in"
          style={{ width: `${Math.min(INDENTS_MOST, t.depth[i]!) * INDENT_PX}px` }}
        />
        {t.children[i] ? (
          <span
            class={'kids' + (closed ? ' shut' : '')}
            title={closed ? `Expand ${below} descendant spans` : 'Collapse'}
          >
            {closed ? `+${below < 10_000 ? below : fmt(below)}` : t.children[i]}
          </span>
        ) : left ? (
          <Left n={left} />
        ) : (
          <span class="kids none" />
        )}
        <span class={'sw s' + colour} />
        <span class="svc">{t.services[i]}</span>
        <span class="op">{s.name}</span>
        <span class="vh">, {fmt(t.took[i]!, 'milliseconds')}</span>
        {left > 0 && t.children[i]! > 0 && <Left n={left} />}
        {s.status === 'error' && (
          <span class="er" title={s.message || 'error'}>
            <Glyph s="alarm" />
            <span class="vh">error</span>
          </span>
        )}
      </div>
    </div>
  );
}
