// Everything that one span says, and how long its operation usually takes.
import { useState } from 'preact/hooks';
import { getPart } from '../../api/traces.ts';
import type { Trace } from '../../lib/trace/arrange.ts';
import { traceqlOf } from '../../lib/trace/chips.ts';
import type { Attribute, Span, TraceData } from '../../lib/trace/types.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Attributes } from '../../parts/attributes.tsx';
import { Fault } from '../../parts/empty.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk, type Loaded } from '../../state/live.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Seg } from '../../parts/seg.tsx';
import { StateBadge } from '../../parts/state.tsx';
import { entityField } from '../../lib/entity.ts';
import { entityHref, serviceHref } from '../../state/entity_links.ts';
import { href, setParams } from '../../state/url.ts';
import { Bodies } from './bodies.tsx';
import { HostMoment } from './host_moment.tsx';
import { Usual } from './rank.tsx';

/** A click on a value finds all traces that have it. */
const toAll = (k: string, value: string): string =>
  href('/traces', {
    q: traceqlOf([{ key: k === 'service.name' ? 'service' : '.' + k, op: '=', value }]),
  });

const isException = (name: string, list: readonly Attribute[]): boolean =>
  name === 'exception' || list.some(([k]) => k === 'exception.type');

// Spans that have told their attributes: one walks from a span to its neighbours.
const told = new Map<string, Span>(),
  TOLD_MOST = 5000,
  NEIGHBOURS = 200;

/** A span of a large trace tells its attributes when it is opened, and those of its neighbours with them. */
async function wholeSpan(t: Trace, i: number, signal: AbortSignal): Promise<Span> {
  const s = t.spans[i]!,
    key = (x: Span): string => `${t.id} ${x.id} ${x.kind}`,
    keep = async (p: { root: string; depth: number; limit?: number }): Promise<void> => {
      if (told.size > TOLD_MOST) told.clear();
      for (const x of (await getPart(t.id, p, signal)).spans) told.set(key(x), x);
    };
  if (!told.has(key(s)) && s.parent) await keep({ root: s.parent, depth: 1, limit: NEIGHBOURS });
  if (!told.has(key(s))) await keep({ root: s.id, depth: 0 });
  return told.get(key(s)) ?? s;
}

function useWholeSpan(t: Trace, i: number): { s: Span; late: Loaded<Span> | null } {
  const lean = t.spans[i]!,
    l = useAsk(lean.lean ? (s) => wholeSpan(t, i, s) : null, [t.id, i, lean.id]).value,
    whole = l.data?.id === lean.id ? l.data : null;
  return { s: whole ?? lean, late: lean.lean && !whole ? l : null };
}

export default function Drawer({
  t,
  data,
  i,
  colours,
  stored,
  onClose,
}: {
  t: Trace;
  data: TraceData;
  i: number;
  colours: ReadonlyMap<string, number>;
  stored: boolean;
  onClose: () => void;
}) {
  const [view, setView] = useState<'all' | 'json'>('all'),
    { s, late } = useWholeSpan(t, i),
    resource = data.resources[s.resource],
    identity = Object.fromEntries(resource?.attributes ?? []),
    host = entityField('host', identity),
    below = s.below ?? t.after[i]! - i - 1,
    sent = BigInt(s.start_ns);
  return (
    <aside class="drawer trace-d" aria-label="Selected span">
      <div class="hd">
        <div class="t">
          <span class={'sw s' + (colours.get(t.services[i]!) || 8)} />
          <span class="cut" title={t.services[i]}>
            {t.services[i]}
          </span>
          <span class="grow" />
          <Seg
            label="Span view"
            value={view}
            options={
              [
                ['all', 'Details'],
                ['json', 'JSON'],
              ] as const
            }
            onPick={setView}
          />
          <button type="button" class="ctl sm icon ghost" aria-label="Close span" onClick={onClose}>
            <Ico n="x" s />
          </button>
        </div>
        <h2 class="break">{s.name || '(no name)'}</h2>
        <div class="prow">
          {s.status === 'error' && <StateBadge s="alarm" word="Error" />}
          <span class="chip" title={`${s.duration_ns} ns`}>
            {fmt(t.took[i]!, 'milliseconds')}
          </span>
          <span class="chip" title="Offset from trace start">
            + {fmt(t.at[i]!, 'milliseconds')}
          </span>
          {s.kind !== 'unspecified' && <span class="chip">{s.kind}</span>}
          {t.services[i] && (
            <a class="chip" href={serviceHref(t.services[i]!, identity)} title="Open service">
              Service page
            </a>
          )}
          {host && (
            <a class="chip" href={entityHref({ type: 'host', name: host })} title="Open host">
              {host}
            </a>
          )}
        </div>
        {s.message && <p class="c-alarm small break">{s.message}</p>}
      </div>
      <div class="dr-b">
        {view === 'json' ? (
          <div class="pbox">
            <Copyable text={JSON.stringify({ ...s, resource }, null, 2)} what="Span" />
          </div>
        ) : (
          <>
            <h3>
              Attributes <span class="n">{s.attributes.length}</span>
            </h3>
            {late ? (
              late.error ? (
                <Fault l={late} what="the attributes" />
              ) : (
                <Waiting rows={4} what="the attributes" sinceMs={late.sinceMs} />
              )
            ) : s.attributes.length ? (
              <Attributes list={s.attributes} to={toAll} />
            ) : (
              <p class="small faint px">No attributes.</p>
            )}
            <Bodies trace={t.id} span={s.id} />
            {s.events.length > 0 && (
              <>
                <h3>
                  Events <span class="n">{s.events.length}</span>
                </h3>
                <ul class="evs">
                  {s.events.map((e, k) => (
                    <li key={k} class={isException(e.name, e.attributes) ? 'bad' : ''}>
                      <span class="mono faint">
                        + {fmt(Number(BigInt(e.time_ns) - sent) / 1e6, 'milliseconds')}
                      </span>
                      <b class="break">{e.name || '(no name)'}</b>
                      <Attributes list={e.attributes} />
                    </li>
                  ))}
                </ul>
              </>
            )}
            {s.links.length > 0 && (
              <>
                <h3>
                  Links <span class="n">{s.links.length}</span>
                </h3>
                <ul class="evs">
                  {s.links.map((l, k) => (
                    <li key={k}>
                      <a class="link mono" href={href('/traces/' + l.trace, { sel: l.span })}>
                        {l.trace === t.id ? `span ${l.span}` : `${l.trace.slice(0, 16)}…`}
                      </a>
                      <Attributes list={l.attributes} />
                    </li>
                  ))}
                </ul>
              </>
            )}
            <Usual t={t} i={i} />
            {stored && host && <HostMoment host={host} atMs={t.startMs + t.at[i]!} />}
            <h3>
              Resource <span class="n">{resource?.attributes.length ?? 0}</span>
            </h3>
            <Attributes list={resource?.attributes ?? []} to={toAll} />
            {s.library && <Attributes list={[['library', s.library]]} />}
            <p class="small faint px">
              span <span class="mono">{s.id}</span>
              {below > 0 && `, ${plural(below, 'descendant')}`}
              {stored && i > 0 && below > 0 && (
                <>
                  {' '}
                  <button
                    type="button"
                    class="link"
                    onClick={() => setParams({ root: s.id, sel: undefined })}
                  >
                    Show subtree
                  </button>
                </>
              )}
            </p>
          </>
        )}
      </div>
    </aside>
  );
}
