// What a saved page runs: the waterfall of the trace that lies in it. It asks nobody for anything.
import { render } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { MiniMap } from '../draw/minimap.tsx';
import { Waterfall, type Zoom } from '../draw/waterfall.tsx';
import { Colours } from '../lib/color.ts';
import { fullTime } from '../lib/timespec.ts';
import { arrange, type Trace } from '../lib/trace/arrange.ts';
import { criticalPath } from '../lib/trace/critical.ts';
import { tracesOf } from '../lib/trace/otlp.ts';
import { IN_PAGE } from '../lib/trace/page.ts';
import { allFolded, findSpans, foldedAtFirst, revealed, visibleRows } from '../lib/trace/rows.ts';
import type { TraceData } from '../lib/trace/types.ts';
import { fmt, plural, whole } from '../lib/units.ts';
import { Attributes } from '../parts/attributes.tsx';

function Viewer({ data }: { data: TraceData }) {
  const t = useMemo(() => arrange(data), [data]),
    path = useMemo(() => criticalPath(t), [t]),
    services = useMemo(() => [...new Set(t.services)], [t]),
    colours = useMemo(() => {
      const given = new Colours().assign(services);
      return new Map(services.map((s, i) => [s, given[i]!]));
    }, [services]),
    [zoom, setZoom] = useState<Zoom>({ fromMs: 0, toMs: Math.max(1e-6, t.tookMs) }),
    [folded, setFolded] = useState<ReadonlySet<number>>(() => foldedAtFirst(t)),
    [selected, setSelected] = useState(-1),
    [text, setText] = useState(''),
    rows = useMemo(() => visibleRows(t, folded), [t, folded]),
    hits = useMemo(() => findSpans(t, text), [t, text]),
    found = useMemo(() => new Set(hits), [hits]);
  const select = (i: number): void => {
    setSelected(i);
    if (i >= 0) setFolded((f) => revealed(t, f, i));
  };
  const fold = (i: number, shut: boolean): void =>
    setFolded((f) => {
      const next = new Set(f);
      if (shut) next.add(i);
      else next.delete(i);
      return next;
    });
  useEffect(() => {
    const keys = (e: KeyboardEvent): void => {
      if (e.target instanceof HTMLInputElement) return;
      if (e.key === 'Escape') select(-1);
      const d =
        e.key === 'ArrowDown' || e.key === 'j' ? 1 : e.key === 'ArrowUp' || e.key === 'k' ? -1 : 0;
      if (!d) return;
      const next = rows[rows.indexOf(selected) + d];
      if (next !== undefined) select(next);
      e.preventDefault();
    };
    addEventListener('keydown', keys);
    return () => removeEventListener('keydown', keys);
  });
  return (
    <main class="page split trace viewer">
      <section class="col" aria-label="Trace">
        <div class="thead">
          <div class="head">
            <h1 class="cut">
              {t.services[0]} <span class="dim wn">{t.spans[0]?.name}</span>
            </h1>
            <span class="chip mono" title={t.id}>
              {t.id.slice(0, 16)}
            </span>
            <span class="grow" />
            <label class="field find">
              <input
                value={text}
                placeholder="Find in trace"
                aria-label="Find in trace"
                onInput={(e) => setText(e.currentTarget.value)}
                onKeyDown={(e) => {
                  if (e.key === 'Enter') select(hits.find((i) => i > selected) ?? hits[0] ?? -1);
                }}
              />
              {text && <span class="faint small">{whole(hits.length)}</span>}
            </label>
          </div>
          <p class="dim small">
            {fullTime(t.startMs)}: {fmt(t.tookMs, 'milliseconds')}, {plural(t.spans.length, 'span')}
            , {plural(services.length, 'service')},{' '}
            <span class={t.errors ? 'c-alarm' : ''}>{plural(t.errors, 'error')}</span>
          </p>
        </div>
        <div class="tr-mm">
          <MiniMap t={t} colours={colours} zoom={zoom} onZoom={setZoom} />
        </div>
        <div class="tt">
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
            onMore={() => undefined}
            head={
              <button
                type="button"
                class="link"
                onClick={() => setFolded(folded.size ? new Set() : allFolded(t))}
              >
                {folded.size ? 'Expand all' : 'Collapse all'}
              </button>
            }
          />
        </div>
      </section>
      {selected >= 0 && <Details t={t} data={data} i={selected} onClose={() => select(-1)} />}
    </main>
  );
}

function Details({
  t,
  data,
  i,
  onClose,
}: {
  t: Trace;
  data: TraceData;
  i: number;
  onClose: () => void;
}) {
  const s = t.spans[i]!;
  return (
    <aside class="drawer trace-d" aria-label="Selected span">
      <div class="hd">
        <div class="t">
          <span class="cut">{t.services[i]}</span>
          <span class="grow" />
          <button type="button" class="ctl sm" onClick={onClose}>
            Close
          </button>
        </div>
        <h2 class="break">{s.name || '(no name)'}</h2>
        <p class="small dim">
          {fmt(t.took[i]!, 'milliseconds')}, {fmt(t.at[i]!, 'milliseconds')} after the start,{' '}
          {s.kind}
        </p>
        {s.message && <p class="c-alarm small break">{s.message}</p>}
      </div>
      <div class="dr-b">
        <h3>Attributes</h3>
        <Attributes list={s.attributes} />
        {s.events.length > 0 && <h3>Events</h3>}
        <ul class="evs">
          {s.events.map((e, k) => (
            <li key={k}>
              <span class="mono faint">
                + {fmt(Number(BigInt(e.time_ns) - BigInt(s.start_ns)) / 1e6, 'milliseconds')}
              </span>
              <b class="break">{e.name}</b>
              <Attributes list={e.attributes} />
            </li>
          ))}
        </ul>
        <h3>Resource</h3>
        <Attributes list={data.resources[s.resource]?.attributes ?? []} />
      </div>
    </aside>
  );
}

const [data] = tracesOf(document.getElementById(IN_PAGE)?.textContent ?? '');
if (data) render(<Viewer data={data} />, document.getElementById('app')!);
