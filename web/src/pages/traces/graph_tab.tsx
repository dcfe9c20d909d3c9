// The trace as a graph: which services called which, how often, how long it took, and what failed.
import { useMemo, useState } from 'preact/hooks';
import { CallGraph, type Calls } from '../../draw/call_graph.tsx';
import type { Trace } from '../../lib/trace/arrange.ts';
import { callsOf, type Call, type Caller } from '../../lib/trace/calls.ts';
import { fmt, plural, whole } from '../../lib/units.ts';

const WIDEST_PX = 7,
  ROWS_MOST = 200;
const ms = (v: number): string => fmt(v, 'milliseconds');
const share = (errors: number, calls: number): number | null => (calls ? errors / calls : null);

function graphOf(callers: readonly Caller[], calls: readonly Call[]): Calls {
  const most = calls.reduce((m, c) => Math.max(m, c.total), 1e-9);
  return {
    nodes: callers.map((c) => ({
      name: c.name,
      kind: c.kind,
      weight: c.own,
      failed: share(c.errors, c.calls),
      below: ms(c.own),
      says: `${c.name}: ${plural(c.calls, 'call')}, ${plural(c.errors, 'error')}, ${ms(c.own)} self time`,
    })),
    edges: calls.map((c) => ({
      from: c.from,
      to: c.to,
      type: '',
      weight: c.total,
      width: 1 + (WIDEST_PX - 1) * Math.sqrt(c.total / most),
      failed: share(c.errors, c.calls),
      label: `${whole(c.calls)} × ${ms(c.total / c.calls)}`,
      says: `${c.from} called ${c.to} ${plural(c.calls, 'time')}: ${ms(c.total)}, ${plural(c.errors, 'error')}`,
    })),
  };
}

export default function GraphTab({ t, onOpen }: { t: Trace; onOpen: (span: number) => void }) {
  const [chosen, setChosen] = useState(''),
    { callers, calls } = useMemo(() => callsOf(t), [t]),
    g = useMemo(() => graphOf(callers, calls), [callers, calls]),
    rows = calls.filter((c) => !chosen || c.from === chosen || c.to === chosen);
  return (
    <div class="tt-g">
      <div class="tt-gg">
        <CallGraph
          g={g}
          chosen={chosen}
          thicker="more time"
          onOpen={(n) => setChosen(n.name === chosen ? '' : n.name)}
        />
      </div>
      <div class="tt-gt tx">
        <table class="tbl cards-s">
          <caption class="vh">Calls between services</caption>
          <thead>
            <tr>
              <th scope="col">Caller</th>
              <th scope="col">Callee</th>
              <th scope="col" class="num">
                Calls
              </th>
              <th scope="col" class="num">
                Errors
              </th>
              <th scope="col" class="num">
                Total
              </th>
              <th
                scope="col"
                class="num"
                title="Time the caller waited beyond the callee’s own duration"
              >
                Network time
              </th>
              <th scope="col" class="num">
                Max
              </th>
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, ROWS_MOST).map((c) => (
              <tr key={c.from + '\n' + c.to}>
                <td class="cut">{c.from}</td>
                <td class="cut">
                  <button
                    type="button"
                    class="row-b"
                    title="Show the longest span"
                    onClick={() => onOpen(c.example)}
                  >
                    {c.to}
                  </button>
                </td>
                <td class="num" data-head="Calls">
                  {whole(c.calls)}
                </td>
                <td class={'num' + (c.errors ? ' c-alarm' : ' faint')} data-head="Errors">
                  {whole(c.errors)}
                </td>
                <td class="num" data-head="Total">
                  {ms(c.total)}
                </td>
                <td class="num faint" data-head="Network time">
                  {c.between === null ? '–' : ms(c.between)}
                </td>
                <td class="num" data-head="Max">
                  {ms(c.longest)}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
        {!rows.length && <p class="small faint px">This trace involves only one service.</p>}
        {rows.length > ROWS_MOST && (
          <p class="small faint px">
            {whole(rows.length - ROWS_MOST)} shorter calls are hidden; select a service to see all
            of its calls.
          </p>
        )}
      </div>
    </div>
  );
}
