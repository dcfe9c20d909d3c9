// A table panel: one data frame at a time, with sortable columns and cell links.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { Bar, toneClass } from '../../draw/gauge.tsx';
import { cellLinks, display, gaugeRange, tableOf, type Column } from '../../lib/dash/display.ts';
import type { Panel } from '../../lib/dash/model.ts';
import { toneWord } from '../../lib/dash/reduce.ts';
import type { Values } from '../../lib/dash/vars.ts';
import { numeric, type Frame } from '../../lib/frames/frame.ts';
import { plural, raw } from '../../lib/units.ts';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Spark } from '../../parts/spark.tsx';
import { anchor } from './link.ts';

const PAGE_ROWS = 500;
const isText = (c: Column): boolean => c.field.type === 'string';

interface Props {
  p: Panel;
  columns: readonly Column[];
  values: Values;
  frames: readonly Frame[];
  frame: Frame;
  onFrame: (index: number) => void;
}
export function TableBody({ p, columns: all, values, frames, frame, onFrame }: Props) {
  const [sort, setSort] = useState(p.sort),
    [limit, setLimit] = useState(PAGE_ROWS),
    { columns, rows } = useMemo(() => tableOf(all, frame, sort), [all, frame, sort]),
    ranges = useMemo(
      () =>
        columns.map((c) =>
          c.cell === 'gauge' ? gaugeRange(c, c.field.values.map(numeric)) : null,
        ),
      [columns],
    ),
    words = columns.filter(isText).length;
  useEffect(() => setSort(p.sort), [p.sort]);
  const nextSort = (c: Column): Panel['sort'] => {
    if (sort?.column !== c.name) return { column: c.name, descending: !isText(c) };
    return sort.descending === isText(c) ? null : { ...sort, descending: isText(c) };
  };
  return (
    <>
      <div class="dp-table">
        <table
          class="tbl dp-t"
          style={{ '--words': Math.max(1, words), '--numbers': columns.length - words }}
        >
          <caption class="vh">
            {p.title || 'Table'}, {plural(rows.length, 'row')}
          </caption>
          <thead>
            <tr>
              {columns.map((c, i) => {
                const order =
                  sort?.column !== c.name ? 'none' : sort.descending ? 'descending' : 'ascending';
                return (
                  <th
                    scope="col"
                    key={i}
                    class={isText(c) || c.field.type === 'time' ? '' : 'num'}
                    title={c.name}
                    aria-sort={order}
                  >
                    <button type="button" class="th-b" onClick={() => setSort(nextSort(c))}>
                      {c.name}
                      {{ none: '', ascending: ' ↑', descending: ' ↓' }[order]}
                    </button>
                  </th>
                );
              })}
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, limit).map((row) => (
              <tr key={row}>
                {columns.map((c, i) => (
                  <TableCell
                    key={i}
                    c={c}
                    row={row}
                    columns={all}
                    values={values}
                    range={ranges[i]!}
                  />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
        {rows.length > limit && (
          <p class="dp-more">
            {limit} of {plural(rows.length, 'row')}{' '}
            <button type="button" class="ctl sm ghost" onClick={() => setLimit(limit + PAGE_ROWS)}>
              Show more
            </button>
          </p>
        )}
      </div>
      {frames.length > 1 && (
        <select
          class="inp dp-frames"
          aria-label="Result to show"
          value={frames.indexOf(frame)}
          onChange={(e) => onFrame(Number(e.currentTarget.value))}
        >
          {frames.map((one, i) => (
            <option key={i} value={i}>
              {i + 1} of {frames.length}: {all.findLast((c) => c.frame === one)?.name}
            </option>
          ))}
        </select>
      )}
    </>
  );
}

interface CellProps extends Pick<Props, 'columns' | 'values'> {
  c: Column;
  row: number;
  range: { min: number; max: number } | null;
}
function TableCell({ c, row, columns, values, range }: CellProps) {
  const cell = c.field.values[row] ?? null,
    { text, value, tone: status } = display(cell, c),
    tone = c.cell === 'plain' ? 'none' : status,
    isTrace = /^(trace|trace_?id)$/i.test(c.field.name) && /^[0-9a-f]{16,32}$/i.test(text),
    [link, ...others] = [
      ...(isTrace ? [{ title: '', url: `/traces/${text.toLowerCase()}` }] : []),
      ...(cell === null || !text ? [] : cellLinks(c, cell, row, columns)),
    ],
    content = isText(c) ? <Mid text={text} /> : text;
  return (
    <td
      class={`${isText(c) ? 'cut' : c.field.type === 'time' ? '' : 'num'} ${toneClass(tone)}`}
      title={value === null || isText(c) ? undefined : raw(value, c.unit)}
    >
      {link ? (
        <a class={isTrace ? 'link mono' : 'link'} title={link.title} {...anchor(link, values)}>
          {content}
        </a>
      ) : (
        content
      )}
      {others.map((other, i) => (
        <a
          key={i}
          class="link"
          title={other.title}

          {...anchor(other, values)}
        >
          <Ico n="link" s />
          <span class="vh">{other.title || other.url}</span>
        </a>
      ))}
      {toneWord(tone) && <span class="vh"> {toneWord(tone)}</span>}
      {range && <Bar value={value} tone={tone} {...range} />}
      {typeof cell === 'object' && cell && <Spark v={cell.points} w={64} h={16} c="s1" />}
    </td>
  );
}
