// A result table with virtual rows. A header sorts by its column, and a row opens its details.
import { useMemo, useState } from 'preact/hooks';
import {
  cellOf,
  columnIndex,
  exactText,
  isNumeric,
  listedColumns,
  sortRows,
  traceOf,
  type Column,
  type Row,
  type Table,
} from '../lib/pxl/table.ts';
import { windowOf } from '../lib/virtual.ts';
import { Empty } from '../parts/empty.tsx';
import { Ico } from '../parts/icon.tsx';
import { href } from '../state/url.ts';
import { CellText } from './links.tsx';

export interface OpenRow {
  columns: readonly Column[];
  row: Row;
}

const ROW_PX = 28,
  CHARACTER_PX = 6.7,
  PADDING_PX = 22,
  BUTTON_PX = 36,
  CELL_CHARACTERS_MAX = 300,
  MEASURED_ROWS = 100,
  /** Longer text shares the width that the other columns leave. */
  FIXED_CHARACTERS_MAX = 24,
  SHARED_CHARACTERS_MAX = 60;

/** Widths come from the first rows, so that they do not change while the table scrolls. */
function columnWidths(
  t: Table,
  listed: readonly number[],
  availablePx: number,
  nowMs: number,
): number[] {
  const sample = t.rows.slice(0, MEASURED_ROWS),
    px = (characters: number): number => characters * CHARACTER_PX + PADDING_PX,
    lengths = listed.map((i) => {
      const c = t.columns[i]!,
        longest = Math.max(0, ...sample.map((row) => cellOf(c, row[i], nowMs).text.length));
      return Math.max(c.name.length + 1, Math.min(SHARED_CHARACTERS_MAX, longest));
    }),
    fixed = lengths.map((n) => px(Math.min(n, FIXED_CHARACTERS_MAX))),
    excess = lengths.map((n) => Math.max(0, n - FIXED_CHARACTERS_MAX)),
    sum = (list: number[]): number => list.reduce((a, b) => a + b, 0),
    spare = Math.max(0, availablePx - sum(fixed)),
    shares = sum(excess) ? excess : fixed;
  return fixed.map((width, i) => Math.floor(width + (spare * shares[i]!) / sum(shares)));
}

export function TableWidget({
  table,
  kept,
  width,
  height,
  nowMs,
  openRow,
  onRow,
}: {
  table: Table;
  /** The table's rows that match the filter. */
  kept: Table['rows'];
  width: number;
  height: number;
  nowMs: number;
  openRow: OpenRow | null;
  onRow: (row: OpenRow) => void;
}) {
  const [sort, setSort] = useState<{ name: string; descending: boolean } | null>(null),
    [scrollPx, setScrollPx] = useState(0),
    { columns } = table,
    listed = listedColumns(table),
    buttonsPx = columnIndex(table, 'req_headers') < 0 ? BUTTON_PX : BUTTON_PX + 24,
    // 12 px are left for the scroll bar.
    widths = useMemo(
      () => columnWidths(table, listed, width - buttonsPx - 12, nowMs),
      [table, width],
    );
  const rows = useMemo(() => {
    const column = sort ? columnIndex(table, sort.name) : -1;
    return sort && column >= 0 ? sortRows(table, kept, column, sort.descending) : kept;
  }, [table, kept, sort]);
  if (!rows.length) return <Empty icon="filter" title="No rows match the filter" />;
  const shown = windowOf(rows.length, ROW_PX, scrollPx, height),
    belowPx = shown.totalPx - shown.topPx - shown.count * ROW_PX,
    cycleSort = (name: string): void =>
      setSort(
        sort?.name !== name
          ? { name, descending: true }
          : sort.descending
            ? { name, descending: false }
            : null,
      );
  return (
    <div class="dp-table" onScroll={(e) => setScrollPx(e.currentTarget.scrollTop)}>
      <table class="tbl fixed px-table" aria-rowcount={rows.length + 1}>
        <thead>
          <tr>
            {listed.map((i, k) => {
              const { name } = columns[i]!,
                order =
                  sort?.name !== name ? undefined : sort.descending ? 'descending' : 'ascending';
              return (
                <th
                  key={name}
                  scope="col"
                  class={isNumeric(columns[i]!) ? 'num' : ''}
                  style={{ width: `${widths[k]}px` }}
                  aria-sort={order}
                >
                  <button type="button" class="th-b" onClick={() => cycleSort(name)}>
                    {name}
                  </button>
                </th>
              );
            })}
            <th scope="col" style={{ width: `${buttonsPx}px` }}>
              <span class="vh">Details</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {shown.topPx > 0 && <tr style={{ height: `${shown.topPx}px` }} />}
          {rows.slice(shown.first, shown.first + shown.count).map((row, k) => (
            <TableRow
              key={shown.first + k}
              columns={columns}
              listed={listed}
              row={row}
              nowMs={nowMs}
              selected={
                !!openRow &&
                row.length === openRow.row.length &&
                row.every((v, i) => v === openRow.row[i])
              }
              onOpen={() => onRow({ columns, row })}
            />
          ))}
          {belowPx > 0 && <tr style={{ height: `${belowPx}px` }} />}
        </tbody>
      </table>
    </div>
  );
}

function TableRow({
  columns,
  listed,
  row,
  nowMs,
  selected,
  onOpen,
}: OpenRow & { listed: readonly number[]; nowMs: number; selected: boolean; onOpen: () => void }) {
  const trace = traceOf(columns, row);
  return (
    <tr
      aria-selected={selected}
      onClick={(e) => {
        if (!(e.target as Element).closest('a')) onOpen();
      }}
    >
      {listed.map((i) => {
        const c = columns[i]!,
          cell = cellOf(c, row[i], nowMs);
        return (
          <td
            key={i}
            class={isNumeric(c) ? 'num' : ''}
            title={exactText(c, row[i]).slice(0, CELL_CHARACTERS_MAX)}
          >
            <CellText cell={{ ...cell, text: cell.text.slice(0, CELL_CHARACTERS_MAX) }} />
          </td>
        );
      })}
      <td class="px-actions">
        {trace && (
          <a
            class="link"
            href={href(`/traces/${trace.trace}`, { sel: trace.span })}
            title="Open trace"
          >
            <Ico n="traces" s />
          </a>
        )}
        <button type="button" title="Show details">
          <Ico n="right" s />
        </button>
      </td>
    </tr>
  );
}
