// Other traces that may explain this one: of the same operation, of the same person, and those that it links to.
import { listTraces, type TraceRow } from '../../api/traces.ts';
import type { Trace } from '../../lib/trace/arrange.ts';
import { traceqlOf } from '../../lib/trace/chips.ts';
import { valueText } from '../../lib/trace/rows.ts';
import { clock } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useAsk } from '../../state/live.ts';
import { href } from '../../state/url.ts';

const AROUND_MS = 1_800_000,
  ROWS = 10,
  LINKS_MOST = 20,
  WHO = ['user.id', 'enduser.id', 'session.id', 'order.id'];

function Group({
  t,
  title,
  says,
  q,
  sort,
}: {
  t: Trace;
  title: string;
  says: string;
  q: string;
  sort: 'newest' | 'duration';
}) {
  const range = {
      fromMs: Math.max(0, Math.floor(t.startMs) - AROUND_MS),
      toMs: Math.ceil(t.startMs) + AROUND_MS,
    },
    l = useAsk((s) => listTraces({ q, range, sort, limit: ROWS + 1 }, s), [q, sort, t.id]).value,
    others = (l.data?.traces ?? []).filter((r) => r.id !== t.id).slice(0, ROWS);
  return (
    <section class="rel-g" aria-label={title}>
      <h2 class="h2">
        {title} <span class="faint small">{says}</span>
        <span class="grow" />
        <a class="link small" href={href('/traces', { q, t: `${range.fromMs}..${range.toMs}` })}>
          Search
        </a>
      </h2>
      <Panel l={l} what="other traces" rows={3}>
        {() =>
          others.length ? (
            <ul>
              {others.map((r) => (
                <Other key={r.id} r={r} t={t} />
              ))}
            </ul>
          ) : (
            <p class="small faint px">No other traces within 30 minutes.</p>
          )
        }
      </Panel>
    </section>
  );
}

const Other = ({ r, t }: { r: TraceRow; t: Trace }) => (
  <li class="rel-r">
    <a href={href('/traces/' + r.id)}>
      <span class="mono faint">{clock(r.start_ms, t.startMs, true)}</span>
      <b class="num">{fmt(r.duration_ms, 'milliseconds')}</b>
      <span class="cut">
        {r.service} <span class="dim">{r.name}</span>
      </span>
      {r.errors > 0 && (
        <span class="c-alarm small">
          <Glyph s="alarm" /> {plural(r.errors, 'error')}
        </span>
      )}
    </a>
    <a class="ctl sm ghost" href={href('/traces/compare', { a: t.id, b: r.id })}>
      Compare
    </a>
  </li>
);

export default function Related({ t, stored }: { t: Trace; stored: boolean }) {
  const service = t.services[0]!,
    name = t.spans[0]!.name,
    same = traceqlOf([
      { key: 'rootServiceName', op: '=', value: service },
      { key: 'rootName', op: '=', value: name },
    ]);
  const people = new Map<string, string>();
  for (const s of t.spans)
    for (const [k, v] of s.attributes)
      if (WHO.includes(k) && !people.has(k) && valueText(v)) people.set(k, valueText(v));
  const linked = new Map(
    t.spans.flatMap((s) =>
      s.links.filter((l) => l.trace !== t.id).map((l) => [l.trace, l.span] as const),
    ),
  );
  if (!stored)
    return (
      <Empty icon="traces" title="This trace is not stored">
        Related traces are available only for stored traces.
      </Empty>
    );
  return (
    <div class="tt-s rel-t">
      {linked.size > 0 && (
        <section class="rel-g" aria-label="Linked">
          <h2 class="h2">
            Linked <span class="faint small">by spans in this trace</span>
          </h2>
          <ul>
            {[...linked].slice(0, LINKS_MOST).map(([trace, span]) => (
              <li class="rel-r" key={trace}>
                <a class="mono" href={href('/traces/' + trace, { sel: span })}>
                  {trace}
                </a>
              </li>
            ))}
          </ul>
          {linked.size > LINKS_MOST && (
            <p class="small faint px">{linked.size - LINKS_MOST} more are listed on their spans.</p>
          )}
        </section>
      )}
      <Group
        t={t}
        title="Slowest for this operation"
        says={`${service} ${name}`}
        q={same}
        sort="duration"
      />
      <Group t={t} title="Latest for this operation" says="" q={same} sort="newest" />
      {[...people].map(([k, v]) => (
        <Group
          key={k}
          t={t}
          title={`Same ${k}`}
          says={v}
          q={traceqlOf([{ key: k, op: '=', value: v }])}
          sort="newest"
        />
      ))}
    </div>
  );
}
