// Selecting a time range on any chart, with a mouse, a finger or the keyboard.
import { useRef, useState } from 'preact/hooks';
import type { Range } from '../lib/timespec.ts';
import { chartSelection, type ChartQuery } from '../state/chart_actions.ts';
import { entityInUrl } from '../state/entity_links.ts';
import { crossMs, momentMs } from '../state/time.ts';

export const SELECTION_KEYS =
  'Arrow keys move the crosshair. Shift and arrow keys select a range, and Enter confirms it.';
const MOUSE_DRAG_PX = 4,
  TOUCH_DRAG_PX = 16,
  CTRL_STEPS = 10;

interface Options extends Range {
  stepMs: number;
  /** The element that spans the time range, apart from its left and right `margins` in pixels. */
  plot: () => Element | null | undefined;
  margins?: readonly [number, number];
  queries?: readonly ChartQuery[];
  onSelect: (range: Range) => void;
  /** Called for each key press that extends a selection. */
  onExtend?: (range: Range) => void;
  onClick?: (atMs: number) => void;
  /** Where the first arrow key puts the crosshair; `toMs` by default. */
  startMs?: () => number | undefined;
}
interface Span {
  anchorMs: number;
  headMs: number;
}
const rangeOf = ({ anchorMs, headMs }: Span): Range => ({
  fromMs: Math.min(anchorMs, headMs),
  toMs: Math.max(anchorMs, headMs),
});

/** `box` is the ref of a positioned element that contains the plot and `overlay`. */
export function useSelection(o: Options) {
  const box = useRef<HTMLDivElement>(null),
    press = useRef<{ x: number; atMs: number } | null>(null),
    isDrag = useRef(false),
    [span, setSpan] = useState<Span | null>(null);
  const clamp = (ms: number): number => Math.min(o.toMs, Math.max(o.fromMs, ms));
  const area = () => {
    const { left, top, width, height } = o.plot()?.getBoundingClientRect() ?? new DOMRect(),
      [before, after] = o.margins ?? [0, 0];
    return {
      left: left + before,
      top,
      height,
      pxPerMs: (width - before - after) / (o.toMs - o.fromMs),
    };
  };
  const timeAt = (e: PointerEvent): number => {
    const { left, pxPerMs } = area();
    return clamp(o.fromMs + (e.clientX - left) / pxPerMs);
  };
  /** Applies a selection, and offers "What changed?" for it. */
  const select = <R extends Range>(
    range: R,
    apply?: (range: R) => void,
    focusFrom?: HTMLElement,
  ): void => {
    const entity = entityInUrl(); // `apply` may leave the page
    apply?.(range);
    chartSelection.value =
      range.toMs > range.fromMs ? { range, entity, queries: o.queries ?? [], focusFrom } : null;
  };
  const cancel = (): void => {
    press.current = null;
    setSpan(null);
  };

  const pointer = {
    onPointerDown(e: PointerEvent): void {
      cancel();
      isDrag.current = false;
      if (!e.button && o.plot()?.contains(e.target as Node))
        press.current = { x: e.clientX, atMs: timeAt(e) };
    },
    onPointerMove(e: PointerEvent): void {
      const p = press.current,
        leastPx = e.pointerType === 'mouse' ? MOUSE_DRAG_PX : TOUCH_DRAG_PX;
      if (!p || !e.buttons || (!isDrag.current && Math.abs(e.clientX - p.x) < leastPx)) return;
      isDrag.current = true;
      o.plot()?.setPointerCapture(e.pointerId);
      setSpan({ anchorMs: p.atMs, headMs: timeAt(e) });
    },
    onPointerUp(e: PointerEvent): void {
      const p = press.current;
      if (!p) return;
      cancel();
      if (!isDrag.current) o.onClick?.(p.atMs);
      else if (Math.abs(timeAt(e) - p.atMs) * area().pxPerMs >= MOUSE_DRAG_PX)
        select(rangeOf({ anchorMs: p.atMs, headMs: timeAt(e) }), o.onSelect);
    },
    onPointerCancel: cancel,
  };

  const move = (steps: number, extend: boolean): void => {
    const at = span?.headMs ?? crossMs.peek(),
      fromMs = clamp(at ?? o.startMs?.() ?? o.toMs),
      headMs = at == null && !extend ? fromMs : clamp(fromMs + steps * o.stepMs),
      next = { anchorMs: extend ? (span?.anchorMs ?? fromMs) : headMs, headMs };
    crossMs.value = headMs;
    setSpan(next);
    if (extend) select(rangeOf(next), o.onExtend);
  };
  const reset = (): void => {
    if (span) crossMs.value = momentMs.peek();
    cancel();
  };
  const keyboard = {
    tabIndex: 0,
    'data-arrows': true,
    onBlur: reset,
    onKeyDown(e: KeyboardEvent): void {
      if (e.target !== e.currentTarget || e.altKey || e.metaKey) return;
      if (e.key === 'ArrowLeft' || e.key === 'ArrowRight')
        move((e.key === 'ArrowLeft' ? -1 : 1) * (e.ctrlKey ? CTRL_STEPS : 1), e.shiftKey);
      else if (e.key === 'Enter' && span && span.anchorMs !== span.headMs) {
        reset();
        select(rangeOf(span), o.onSelect, e.currentTarget as HTMLElement);
      } else if (e.key === 'Escape' && (span || chartSelection.peek())) {
        reset();
        chartSelection.value = null;
      } else return;
      e.preventDefault();
      e.stopPropagation();
    },
  };

  const styleOf = (range: Range) => {
    const { left, top, height, pxPerMs } = area(),
      origin = box.current!.getBoundingClientRect();
    return {
      left: `${left - origin.left + (clamp(range.fromMs) - o.fromMs) * pxPerMs}px`,
      top: `${top - origin.top}px`,
      width: `${(clamp(range.toMs) - clamp(range.fromMs)) * pxPerMs}px`,
      height: `${height}px`,
    };
  };
  const overlay = span && box.current && (
    <div class="chart-selection" style={styleOf(rangeOf(span))} />
  );
  return { box, pointer, keyboard, overlay, select, timeAt, wasDrag: () => isDrag.current };
}
