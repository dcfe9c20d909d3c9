// All traces of the search as one flame graph, and their operations by the time that everything else waited for them.
import { useMemo, useState } from 'preact/hooks';
import { getMergedCalls, type MergedCall } from '../../api/trace_sets.ts';
import { Flame } from '../../draw/flame.tsx';
import { clock, type Range } from '../../lib/timespec.ts';
import { withTotals, type Call } from '../../lib/trace/operations.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Bar } from '../../parts/state.tsx';
import { useAsk } from '../../state/live.ts';
import { href } from '../../state/url.ts';
import { addCondition } from './query_bar.tsx';

const ROWS = 12;

interface Operation {
  service: string;
  name: string;
  count: number;
  self: number;
  critical: number;
}
function operationsOf(calls: readonly MergedCall[]): Operation[] {
  const all = new Map<string, Operation>();
  for (const c of calls) {
    const key = `${c.service.length} ${c.service}${c.name}`,
      o = all.get(key) ?? { service: c.service, name: c.name, count: 0, self: 0, critical: 0 };
    o.count += c.count;
    o.self += c.self_ms;
    o.critical += c.critical_ms;
    all.set(key, o);
  }
  return [...all.values()].sort((a, b) => b.critical - a.critical);
}

export default function Merged({
  q,
  range,
  colours,
}: {
  q: string;
  range: Range;
  colours: ReadonlyMap<string, number>;
}) {
  const [rows, setRows] = useState(ROWS),
    [chosen, setChosen] = useState(-1),
    l = useAsk((s) => getMergedCalls(q, range, s), [q, range.fromMs, range.toMs]).value,
    d = l.data,
    calls = useMemo(
      () =>
        withTotals(
          (d?.calls ?? []).map((c, i): Omit<Call, 'depth' | 'total'> => ({
            service: c.service,
            name: c.name,
            parent: c.parent,
            count: c.count,
            errors: c.errors,
            self: c.self_ms,
            example: i,
          })),
        ),
      [d],
    ),
    operations = useMemo(() => operationsOf(d?.calls ?? []), [d]),
    critical = operations.reduce((sum, o) => sum + o.critical, 0) || 1;
  return (
    <div class={'df' + (l.loading && d ? ' wait' : '')}>
      <Panel l={l} what="the calls" rows={8}>
        {(m) =>
          !m.calls.length ? (
            <Empty icon="traces" title="No matching traces" />
          ) : (
            <>
              <p class="note" role="status">
                {plural(m.traces, 'trace')}
                {m.complete_from_ms > range.fromMs + 1000 &&
                  ` since ${clock(m.complete_from_ms, range.toMs, true)}`}{' '}
                merged: identical calls share a frame whose width is their total time.
                {m.left_out > 0 &&
                  ` ${plural(m.left_out, 'span')} from rare calls are attributed to their callers.`}{' '}
                {m.calls[chosen] && <Longest c={m.calls[chosen]} />}
              </p>
              <Flame calls={calls} colours={colours} onOpen={setChosen} />
              <section class="tx merged" aria-labelledby="mc-h">
                <header>
                  <h2 class="h2" id="mc-h">
                    Critical path
                  </h2>
                  <span class="faint small hide-s">
                    operations that determine end-to-end latency
                  </span>
                </header>
                <table class="tbl cards-s tr-t">
                  <thead>
                    <tr>
                      <th scope="col">Service and operation</th>
                      <th scope="col" class="num">
                        Calls
                      </th>
                      <th scope="col" class="num">
                        Self time
                      </th>
                      <th scope="col" class="num">
                        Critical path
                      </th>
                    </tr>
                  </thead>
                  <tbody>
                    {operations.slice(0, rows).map((o) => (
                      <tr key={o.service + '\n' + o.name}>
                        <td class="tr-n">
                          <button
                            type="button"
                            title="Filter traces by this operation"
                            onClick={() =>
                              addCondition(
                                { key: 'service', op: '=', value: o.service },
                                { key: 'name', op: '=', value: o.name },
                              )
                            }
                          >
                            <span class={'sw s' + (colours.get(o.service) || 8)} />
                            <span class="name">{o.service || 'unknown'}</span>
                            <span class="dim cut">{o.name}</span>
                          </button>
                        </td>
                        <td class="num" data-head="Calls">
                          {whole(o.count)}
                        </td>
                        <td class="num" data-head="Self time">
                          {fmt(o.self, 'milliseconds')}
                        </td>
                        <td class="num took" data-head="Critical path">
                          <Bar ratio={o.critical / critical} />
                          <b>{fmt(o.critical / critical, 'ratio')}</b>
                        </td>
                      </tr>
                    ))}
                  </tbody>
                </table>
                {operations.length > rows && (
                  <div class="more-row">
                    <button type="button" class="ctl sm" onClick={() => setRows(rows * 4)}>
                      Show more
                    </button>
                  </div>
                )}
              </section>
            </>
          )
        }
      </Panel>
    </div>
  );
}

const Longest = ({ c }: { c: MergedCall }) => (
  <a class="link" href={href('/traces/' + c.trace, { sel: c.span })}>
    The longest {c.name} took {fmt(c.longest_ms, 'milliseconds')}
  </a>
);
