// The trace by operation: how often each was called, and where the time went.
import { useMemo, useState } from 'preact/hooks';
import type { Trace } from '../../lib/trace/arrange.ts';
import { operationsOf, type Operation } from '../../lib/trace/operations.ts';
import { fmt, whole } from '../../lib/units.ts';
import { Ico } from '../../parts/icon.tsx';
import { Bar } from '../../parts/state.tsx';

const COLUMNS = [
  ['count', 'Calls'],
  ['errors', 'Errors'],
  ['self', 'Self time'],
  ['total', 'Total'],
  ['longest', 'Max'],
] as const;
type Column = (typeof COLUMNS)[number][0];
const ROWS_MOST = 500;

export default function Operations({
  t,
  colours,
  onOpen,
}: {
  t: Trace;
  colours: ReadonlyMap<string, number>;
  onOpen: (span: number) => void;
}) {
  const [by, setBy] = useState<Column>('self'),
    [all, setAll] = useState(false),
    list = useMemo(() => operationsOf(t), [t]),
    rows = useMemo(() => [...list].sort((a, b) => b[by] - a[by]), [list, by]),
    self = list.reduce((sum, o) => sum + o.self, 0) || 1;
  const cell = (o: Operation, c: Column) =>
    c === 'count' || c === 'errors' ? whole(o[c]) : fmt(o[c], 'milliseconds');
  return (
    <div class="tt-s tx">
      <table class="tbl cards-s tr-t">
        <caption class="vh">Operations in this trace</caption>
        <thead>
          <tr>
            <th scope="col">Service and operation</th>
            {COLUMNS.map(([c, title]) => (
              <th key={c} scope="col" class="num" aria-sort={by === c ? 'descending' : undefined}>
                <button type="button" class="th-b" onClick={() => setBy(c)}>
                  {title}
                  {by === c && <Ico n="down" s />}
                </button>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {(all ? rows : rows.slice(0, ROWS_MOST)).map((o) => (
            <tr key={o.service + '\n' + o.name}>
              <td class="tr-n">
                <button
                  type="button"
                  title="Show the longest span"
                  onClick={() => onOpen(o.example)}
                >
                  <span class={'sw s' + (colours.get(o.service) || 8)} />
                  <span class="name">{o.service}</span>
                  <span class="dim cut">{o.name}</span>
                </button>
              </td>
              {COLUMNS.map(([c, title]) => (
                <td
                  key={c}
                  class={`num${c === 'self' ? ' took' : ''}${c === 'errors' ? (o.errors ? ' c-alarm' : ' faint') : ''}`}
                  data-head={title}
                >
                  {c === 'self' && <Bar ratio={o.self / self} />}
                  {c === 'self' ? <b>{cell(o, c)}</b> : cell(o, c)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {!all && rows.length > ROWS_MOST && (
        <div class="more-row">
          <button type="button" class="ctl sm" onClick={() => setAll(true)}>
            Show all {whole(rows.length)}
          </button>
        </div>
      )}
    </div>
  );
}
