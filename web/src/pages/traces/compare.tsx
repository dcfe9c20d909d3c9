// Two traces beside each other, by what called what: which calls are new, gone, slower or more.
import { useMemo, useState } from 'preact/hooks';
import { arrange, type Trace } from '../../lib/trace/arrange.ts';
import { callTree, inOrder, type Call } from '../../lib/trace/operations.ts';
import { clock, fullTime } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk } from '../../state/live.ts';
import { href, param, setParams } from '../../state/url.ts';
import { coloursOf } from '../../state/service_colours.ts';
import { readTrace } from './read.ts';

const ROWS_MOST = 1000,
  INDENT_PX = 14,
  INDENTS_MOST = 12,
  SAME = 0.1;

export default function Compare() {
  const a = param('a'),
    b = param('b'),
    l = useAsk(
      a && b
        ? async (s) =>
            (await Promise.all([readTrace(a, s), readTrace(b, s)])).map((d) => arrange(d))
        : null,
      [a, b],
    ).value;
  return (
    <div class="page cmp">
      <div class="head">
        <a class="faint" href={href('/traces')}>
          Traces
        </a>
        <span class="faint">/</span>
        <h1>Compare</h1>
      </div>
      {!a || !b ? (
        <section class="panel" aria-label="Comparison">
          <Empty icon="traces" title="Select two traces to compare">
            Open a trace, click “Compare with…”, and select another trace.
          </Empty>
        </section>
      ) : l.data ? (
        <Two a={l.data[0]!} b={l.data[1]!} />
      ) : (
        <section class="panel" aria-label="Comparison">
          {l.error ? (
            <Fault l={l} what="the two traces" />
          ) : (
            <Waiting rows={8} what="two traces" sinceMs={l.sinceMs} />
          )}
        </section>
      )}
    </div>
  );
}

const One = ({ t, word }: { t: Trace; word: string }) => (
  <a class="panel cmp-t" href={href('/traces/' + t.id)}>
    <span class="label">{word}</span>
    <b class="cut">
      {t.services[0]} <span class="dim">{t.spans[0]?.name}</span>
    </b>
    <span class="big">{fmt(t.tookMs, 'milliseconds')}</span>
    <span class="faint small" title={fullTime(t.startMs)}>
      {clock(t.startMs, Date.now(), true)}, {plural(t.spans.length, 'span')},{' '}
      <span class={t.errors ? 'c-alarm' : ''}>{plural(t.errors, 'error')}</span>
    </span>
  </a>
);

/** Positive: more time in the second trace. */
const more = (a: Call | undefined, b: Call | undefined): number =>
  (b?.total ?? 0) - (a?.total ?? 0);

function Two({ a, b }: { a: Trace; b: Trace }) {
  const [only, setOnly] = useState(false),
    colours = coloursOf(useMemo(() => [...new Set([...a.services, ...b.services])], [a, b])),
    { calls, of } = useMemo(() => callTree([a, b]), [a, b]),
    order = useMemo(() => inOrder(calls), [calls]),
    [left, right] = of as [Call[], Call[]],
    most = calls.reduce((m, _, i) => Math.max(m, Math.abs(more(left[i], right[i]))), 1e-6),
    differs = (i: number): boolean =>
      left[i]?.count !== right[i]?.count || Math.abs(more(left[i], right[i])) > SAME * most,
    rows = only ? order.filter(differs) : order;
  return (
    <>
      <div class="cmp-2">
        <One t={a} word="A" />
        <One t={b} word="B" />
        <button type="button" class="ctl sm" onClick={() => setParams({ a: b.id, b: a.id }, true)}>
          Swap
        </button>
      </div>
      <section class="panel oh" aria-labelledby="cmp-h">
        <header>
          <h2 id="cmp-h">Calls</h2>
          <span class="sub">total time including children; the difference is B minus A</span>
          <span class="r">
            <Seg
              label="Call filter"
              value={only ? 'different' : 'all'}
              options={
                [
                  ['all', 'All'],
                  ['different', 'Different'],
                ] as const
              }
              onPick={(v) => setOnly(v === 'different')}
            />
          </span>
        </header>
        <div class="tx">
          <table class="tbl cards-s tr-t">
            <thead>
              <tr>
                <th scope="col">Service and operation</th>
                <th scope="col" class="num">
                  Calls A
                </th>
                <th scope="col" class="num">
                  Calls B
                </th>
                <th scope="col" class="num">
                  A
                </th>
                <th scope="col" class="num">
                  B
                </th>
                <th scope="col" class="num">
                  Difference
                </th>
              </tr>
            </thead>
            <tbody>
              {rows.slice(0, ROWS_MOST).map((i) => (
                <Line
                  key={i}
                  c={calls[i]!}
                  a={left[i]}
                  b={right[i]}
                  most={most}
                  colour={colours.get(calls[i]!.service) || 8}
                />
              ))}
            </tbody>
          </table>
        </div>
        {rows.length > ROWS_MOST && (
          <p class="more-row faint small">
            {whole(rows.length - ROWS_MOST)} shorter calls are hidden.
          </p>
        )}
        {!rows.length && (
          <Empty icon="check" title="No calls differ by at least 10 % of the largest difference" />
        )}
      </section>
    </>
  );
}

function Line({
  c,
  a,
  b,
  most,
  colour,
}: {
  c: Call;
  a: Call | undefined;
  b: Call | undefined;
  most: number;
  colour: number;
}) {
  const d = more(a, b),
    share = Math.min(1, Math.abs(d) / most) * 50;
  return (
    <tr>
      <td class="tr-n">
        <span class="tr-c" title={`${c.service} ${c.name}`}>
          <span
            class="wf-in"
            style={{ width: `${Math.min(INDENTS_MOST, c.depth) * INDENT_PX}px` }}
          />
          <span class={'sw s' + colour} />
          <span class="name">{c.service}</span>
          <span class="dim cut">{c.name}</span>
          {!a && <span class="chip">only in B</span>}
          {!b && <span class="chip">only in A</span>}
        </span>
      </td>
      <td class="num" data-head="Calls A">
        {whole(a?.count ?? 0)}
      </td>
      <td class="num" data-head="Calls B">
        {whole(b?.count ?? 0)}
      </td>
      <td class="num" data-head="A">
        {a ? fmt(a.total, 'milliseconds') : '–'}
      </td>
      <td class="num" data-head="B">
        {b ? fmt(b.total, 'milliseconds') : '–'}
      </td>
      <td class="num diff" data-head="Difference">
        <span class="diff-b" aria-hidden="true">
          <i
            class={d > 0 ? 'up' : 'down'}
            style={{ width: `${share}%`, left: d > 0 ? '50%' : `${50 - share}%` }}
          />
        </span>
        <b>
          {d > 0 ? '+' : ''}
          {fmt(d, 'milliseconds')}
        </b>
      </td>
    </tr>
  );
}
