// The lines as virtual rows of one height, or wrapped and rendered as far as they were scrolled. One can be expanded.
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import {
  inert,
  levelGroup,
  levelOf,
  sameLine,
  serviceOf,
  type LogRow,
} from '../../lib/logs/line.ts';
import { LineText, timeOf } from '../../parts/line_text.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { param, setParams } from '../../state/url.ts';
import { columns, columnValue, wraps } from './columns.tsx';
import { Detail } from './detail.tsx';

const ROW_PX = 24,
  SLACK = 12,
  /** Rows that stay in view above a line that is gone to. */
  ABOVE = 4,
  NEAR_END_PX = 2000,
  WRAPPED_STEP = 200,
  UNMOVED = { preventScroll: true };

/** Where a line is now: new ones come above it, and a filter takes others away. */
const usePlace = (rows: readonly LogRow[], line: LogRow | null): number =>
  useMemo(() => {
    const i = line ? rows.indexOf(line) : -1;
    return i >= 0 || !line ? i : rows.findIndex((r) => sameLine(r, line));
  }, [rows, line]);

export function List({
  rows,
  marks,
  nearMs,
  onHold,
  onTop,
  onEnd,
  onSeek,
}: {
  rows: readonly LogRow[];
  marks: readonly string[];
  /** The end of the range, for the dates. */
  nearMs: number;
  /** Somebody reads here. */
  onHold: () => void;
  /** Nobody does any more. */
  onTop: () => void;
  onEnd: () => void;
  onSeek: (timeNs: string) => void;
}) {
  const box = useRef<HTMLDivElement>(null),
    detail = useRef<HTMLElement | null>(null),
    [scroll, setScroll] = useState(0),
    [view, setView] = useState(600),
    [chosen, setChosen] = useState<LogRow | null>(null),
    [opened, setOpened] = useState<LogRow | null>(null),
    [openPx, setOpenPx] = useState(0),
    byKey = useRef(false),
    /** The time of the line that the address has open, until it is here: after Back, or from a link. */
    wanted = useRef(param('sel')),
    sought = useRef(false),
    at = usePlace(rows, chosen),
    open = usePlace(rows, opened),
    wrap = wraps.value,
    [wrapped, setWrapped] = useState(WRAPPED_STEP),
    /** The row to bring into view once it is rendered. */
    reveal = useRef(-1),
    template = columns.value.length
      ? {
          gridTemplateColumns: `92px 48px 116px repeat(${columns.value.length}, 128px) minmax(0, 1fr)`,
        }
      : undefined;
  useLayoutEffect(() => {
    if (wrap && reveal.current >= 0)
      box
        .current!.querySelector(`[data-row='${reveal.current}']`)
        ?.scrollIntoView({ block: 'nearest' });
    reveal.current = -1;
  }, [chosen]);
  const sizes = useMemo(
      () =>
        new ResizeObserver(() => {
          if (box.current) setView(box.current.clientHeight);
          if (detail.current) setOpenPx(detail.current.offsetHeight);
        }),
      [],
    ),
    /** The open part comes and goes as it is scrolled to. */
    seeDetail = useCallback((n: HTMLElement | null) => {
      if (detail.current) sizes.unobserve(detail.current);
      if (n) sizes.observe(n);
      detail.current = n;
    }, []);
  useEffect(() => {
    sizes.observe(box.current!);
    return () => sizes.disconnect();
  }, []);
  useLayoutEffect(() => {
    const i = rows.findIndex((r) => r.timeNs === wanted.current);
    if (i >= 0) {
      wanted.current = '';
      onHold();
      setChosen(rows[i]!);
      setOpened(rows[i]!);
      if (wrap) reveal.current = i;
      else box.current!.scrollTop = (i - ABOVE) * ROW_PX;
    } else if (wanted.current && !sought.current) {
      sought.current = true;
      onSeek(wanted.current);
    }
  }, [rows]);
  // What was opened at the lower edge comes into view, as far as its line stays there.
  useLayoutEffect(() => {
    const b = box.current!,
      end = (open + 1) * ROW_PX + openPx;
    if (!wrap && openPx && end > b.scrollTop + b.clientHeight)
      b.scrollTop = Math.min(open * ROW_PX, end - b.clientHeight);
  }, [opened, openPx]);
  // The focus goes along with the keys, so that Tab leads into an open line.
  useLayoutEffect(() => {
    if (byKey.current)
      box.current!.querySelector<HTMLElement>(`[data-row='${at}']`)?.focus(UNMOVED);
    byKey.current = false;
  }, [chosen, opened]);
  const extra = open >= 0 ? openPx : 0,
    /** Where a row begins. */
    top = (i: number): number => i * ROW_PX + (open >= 0 && i > open ? extra : 0),
    /** The row at a height. */
    rowAt = (px: number): number =>
      Math.floor(
        (open >= 0 && px > (open + 1) * ROW_PX ? Math.max((open + 1) * ROW_PX, px - extra) : px) /
          ROW_PX,
      ),
    first = wrap ? 0 : Math.max(0, Math.min(rowAt(scroll), rows.length) - SLACK),
    last = Math.min(
      rows.length,
      (wrap ? Math.max(wrapped, at, open) : rowAt(scroll + view)) + SLACK,
    );
  const toggle = (i: number): void => {
    setChosen(rows[i]!);
    setOpenPx(0);
    setParams({ sel: open === i ? undefined : rows[i]!.timeNs }, true);
    if (open === i) {
      setOpened(null);
      if (!scroll) onTop();
    } else {
      onHold();
      setOpened(rows[i]!);
    }
  };
  const move = (by: number): void => {
    byKey.current = true;
    const next = Math.max(0, Math.min(rows.length - 1, at + by)),
      b = box.current!;
    if (next > 0) onHold();
    setChosen(rows[next]!);
    if (wrap) reveal.current = next;
    else if (top(next) < b.scrollTop) b.scrollTop = top(next);
    else if (top(next) + ROW_PX > b.scrollTop + b.clientHeight)
      b.scrollTop = top(next) + ROW_PX - b.clientHeight;
  };
  useKeys({
    down: () => move(1),
    up: () => move(-1),
    open: () => (at < 0 ? false : toggle(at)),
    close: () => {
      if (open < 0) return false;
      byKey.current = true;
      toggle(open);
    },
  });
  return (
    <>
      <div class="lg-r lg-h" aria-hidden="true" style={template}>
        <span>Time</span>
        <span>Level</span>
        <span class="lg-s">Service</span>
        {columns.value.map((name) => (
          <span key={name}>{inert(name)}</span>
        ))}
        <span>Message</span>
      </div>
      <div
        ref={box}
        class={'lg-list' + (wrap ? ' wrap' : '')}
        role="list"
        aria-label="Log lines, newest first"
        onScroll={(e) => {
          const b = e.currentTarget;
          setScroll(b.scrollTop);
          if (b.scrollTop > ROW_PX) onHold();
          else if (open < 0) onTop();
          if (b.scrollTop + b.clientHeight <= b.scrollHeight - NEAR_END_PX) return;
          if (wrap && last < rows.length) setWrapped(last + WRAPPED_STEP);
          else onEnd();
        }}
      >
        <div class="lg-pad" style={{ height: wrap ? 'auto' : `${rows.length * ROW_PX + extra}px` }}>
          {Array.from({ length: Math.max(0, last - first) }, (_, n) => {
            const i = first + n,
              r = rows[i]!,
              level = levelOf(r),
              group = levelGroup(level);
            return (
              <div key={i} role="listitem" class="lg-i" style={{ top: `${top(i)}px` }}>
                <button
                  type="button"
                  class={`lg-r ${group}${i === open ? ' open' : i === at ? ' at' : ''}`}
                  style={template}
                  data-row={i}
                  aria-expanded={i === open}
                  onClick={() => toggle(i)}
                >
                  <span class="lg-t mono">{timeOf(r, nearMs)}</span>
                  <span class="lv">{level}</span>
                  <span class="lg-s">{inert(serviceOf(r))}</span>
                  {columns.value.map((name) => (
                    <span key={name} class="lg-c">
                      {columnValue(r, name)}
                    </span>
                  ))}
                  <LineText r={r} marks={marks} />
                </button>
                {i === open && (
                  <div ref={seeDetail}>
                    <Detail key={r.timeNs} r={r} marks={marks} nearMs={nearMs} />
                  </div>
                )}
              </div>
            );
          })}
        </div>
      </div>
    </>
  );
}
