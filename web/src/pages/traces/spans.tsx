// The waterfall and its tools: finding, folding, moving in time, all by keys, too. The tools stand beside the tabs.
import type { VNode } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Waterfall, type Zoom } from '../../draw/waterfall.tsx';
import type { Trace } from '../../lib/trace/arrange.ts';
import type { CriticalPath } from '../../lib/trace/critical.ts';
import { allFolded, foldedAtFirst, revealed, visibleRows } from '../../lib/trace/rows.ts';
import { whole } from '../../lib/units.ts';
import { Ico } from '../../parts/icon.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { param, setParams } from '../../state/url.ts';
import { useHits } from './hits.ts';

const TYPING_MS = 150,
  LEAST = 0.0005;

export function useSpans({
  shown,
  stored,
  t,
  path,
  colours,
  zoom,
  setZoom,
  selected,
  select,
}: {
  /** Whether the waterfall is what is looked at; keys act only then. */
  shown: boolean;
  stored: boolean;
  t: Trace;
  path: CriticalPath;
  colours: ReadonlyMap<string, number>;
  zoom: Zoom;
  setZoom: (z: Zoom) => void;
  selected: number;
  select: (i: number) => void;
}): { tools: VNode; waterfall: VNode } {
  const [folded, setFolded] = useState<ReadonlySet<number>>(() => foldedAtFirst(t)),
    [text, setText] = useState(param('find')),
    [asked, setAsked] = useState(text),
    find = useRef<HTMLInputElement>(null),
    rows = useMemo(() => visibleRows(t, folded), [t, folded]),
    hits = useHits(t, asked, param('q'), stored),
    found = useMemo(() => new Set(hits), [hits]),
    hidden = t.spans.length - rows.length;
  useEffect(() => setFolded(foldedAtFirst(t)), [t]);
  useEffect(() => {
    const later = setTimeout(() => {
      setAsked(text);
      if (text !== param('find')) setParams({ find: text || undefined }, true);
    }, TYPING_MS);
    return () => clearTimeout(later);
  }, [text]);
  // What is chosen can be seen.
  useEffect(() => {
    if (selected >= 0) setFolded((f) => revealed(t, f, selected));
  }, [selected, t]);

  const step = (d: 1 | -1): void => {
    const i = rows.indexOf(selected),
      next = selected < 0 ? (d > 0 ? 0 : rows.length - 1) : i + d;
    if (next >= 0 && next < rows.length) select(rows[next]!);
  };
  const hit = (d: 1 | -1): void => {
    if (!hits.length) return;
    const next =
      d > 0 ? hits.find((i) => i > selected) : hits.findLast((i) => i < selected && selected >= 0);
    select(next ?? (d > 0 ? hits[0]! : hits.at(-1)!));
  };
  const fold = (i: number, shut: boolean): void =>
    setFolded((f) => {
      const next = new Set(f);
      if (shut) next.add(i);
      else next.delete(i);
      return next;
    });
  const foldHere = (shut: boolean): void => {
    if (selected >= 0 && t.children[selected]) fold(selected, shut);
    else if (selected < 0) setFolded(shut ? allFolded(t) : new Set());
  };
  const move = (by: number, wider = 1): void => {
    const all = Math.max(1e-6, t.tookMs),
      width = Math.max(all * LEAST, Math.min(all, (zoom.toMs - zoom.fromMs) * wider)),
      middle = (zoom.fromMs + zoom.toMs) / 2 + by * (zoom.toMs - zoom.fromMs),
      fromMs = Math.max(0, Math.min(all - width, middle - width / 2));
    setZoom({ fromMs, toMs: fromMs + width });
  };
  const act = (f: () => void | false) => (): void | false => (shown ? f() : false);
  useKeys({
    down: act(() => step(1)),
    up: act(() => step(-1)),
    'next-span': act(() => step(1)),
    'previous-span': act(() => step(-1)),
    close: () => (selected < 0 ? false : select(-1)),
    rail: act(() => foldHere(true)),
    unfold: act(() => foldHere(false)),
    'trace-in': act(() => move(0, 0.6)),
    'trace-out': act(() => move(0, 1 / 0.6)),
    'trace-left': act(() => move(-0.2)),
    'trace-right': act(() => move(0.2)),
    find: act(() => find.current?.focus()),
  });
  const tools = (
    <span class="wf-tools">
      <label class="field find">
        <Ico n="search" s />
        <input
          ref={find}
          value={text}
          placeholder="Find in trace"
          aria-label="Find in trace"
          autocomplete="off"
          spellcheck={false}
          onInput={(e) => setText(e.currentTarget.value)}
          onKeyDown={(e) => {
            if (e.key === 'Enter') {
              e.preventDefault();
              hit(e.shiftKey ? -1 : 1);
            } else if (e.key === 'Escape') {
              e.stopPropagation();
              setText('');
              e.currentTarget.blur();
            }
          }}
        />
        <span class="key">Ctrl B</span>
      </label>
      {(asked || hits.length > 0) && (
        <>
          <span class="faint small" role="status">
            {!hits.length
              ? 'none'
              : found.has(selected)
                ? `${whole(hits.indexOf(selected) + 1)} of ${whole(hits.length)}`
                : whole(hits.length)}
            {!asked && (hits.length === 1 ? ' matches the search' : ' match the search')}
          </span>
          <button
            type="button"
            class="ctl sm icon ghost"
            aria-label="Previous match"
            disabled={!hits.length}
            onClick={() => hit(-1)}
          >
            <Ico n="left" s />
          </button>
          <button
            type="button"
            class="ctl sm icon ghost"
            aria-label="Next match"
            disabled={!hits.length}
            onClick={() => hit(1)}
          >
            <Ico n="right" s />
          </button>
        </>
      )}
    </span>
  );
  const waterfall = (
    <Waterfall
      t={t}
      rows={rows}
      folded={folded}
      path={path}
      colours={colours}
      zoom={zoom}
      selected={selected}
      found={found}
      onSelect={select}
      onFold={fold}
      onMore={(i) => setParams({ root: t.spans[i]!.id, sel: undefined })}
      head={
        t.left ? null : hidden > 0 ? (
          <button type="button" class="link" title="]" onClick={() => setFolded(new Set())}>
            {whole(hidden)} collapsed, expand all
          </button>
        ) : t.spans.length > 1 ? (
          <button type="button" class="link" title="[" onClick={() => setFolded(allFolded(t))}>
            Collapse all
          </button>
        ) : null
      }
    />
  );
  return { tools, waterfall };
}
