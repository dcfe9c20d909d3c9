// The widgets of a script on a grid of twelve columns.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { fileName, toCsv } from '../lib/csv.ts';
import {
  filterRows,
  isTime,
  millisecondsOf,
  type ScriptLink,
  type Table,
} from '../lib/pxl/table.ts';
import { widgetsFor, type Widget } from '../lib/pxl/vis.ts';
import { plural } from '../lib/units.ts';
import { Empty } from '../parts/empty.tsx';
import { Ico } from '../parts/icon.tsx';
import { Pin } from '../parts/pin.tsx';
import { saveFile } from '../state/save_file.ts';
import type { Run } from './run.ts';
import type { OpenRow } from './table.tsx';
import { showsTable, WidgetBody } from './widget.tsx';

interface Shared {
  /** The stored script and its arguments, if a dashboard can refer to them. */
  stored: ScriptLink | null;
  openRow: OpenRow | null;
  onRow: (row: OpenRow) => void;
}

export function Grid({ run, stale, ...shared }: Shared & { run: Run; stale: boolean }) {
  const widgets = widgetsFor(run.source.vis, run.tables);
  if (!widgets.length)
    return (
      <section class="panel">
        <Empty icon="table" title="The script returned no tables">
          Call px.display(df), or add a widget to the layout.
        </Empty>
      </section>
    );
  return (
    <div class={'px-grid' + (stale ? ' stale' : '')}>
      {widgets.map((w, i) => (
        <WidgetPanel
          key={`${i} ${w.name} ${w.kind}`}
          widget={w}
          table={run.tables.find((t) => t.name === w.table)}
          run={run}
          {...shared}
        />
      ))}
    </div>
  );
}

function downloadCsv(t: Table): void {
  const rows = t.rows.map((row) =>
    row.map((v, i) => {
      if (isTime(t.columns[i]!)) return new Date(millisecondsOf(v)).toISOString();
      return typeof v === 'boolean' ? String(v) : v;
    }),
  );
  saveFile(
    fileName(t.name, 'csv'),
    toCsv({ head: t.columns.map((c) => c.name), rows }),
    'text/csv',
  );
}

function WidgetPanel({
  widget,
  table,
  run,
  stored,
  openRow,
  onRow,
}: Shared & { widget: Widget; table: Table | undefined; run: Run }) {
  const body = useRef<HTMLDivElement>(null),
    [size, setSize] = useState({ width: 0, height: 0 }),
    [filter, setFilter] = useState(''),
    filtered = useMemo(
      () => table && { ...table, rows: filterRows(table, filter) },
      [table, filter],
    ),
    listed = showsTable(widget) && table?.rows.length ? filtered : null;
  useEffect(() => {
    const element = body.current!,
      observer = new ResizeObserver(() =>
        setSize({ width: element.clientWidth, height: element.clientHeight }),
      );
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return (
    <section
      class="panel dp"
      aria-label={widget.name}
      style={{ '--w': widget.width, '--h': widget.height }}
    >
      <header>
        <h2 class="cut">{widget.name}</h2>
        {listed && <span class="sub">{plural(listed.rows.length, 'row')}</span>}
        <span class={'r dp-tools' + (filter ? ' px-filtered' : '')}>
          {listed && (
            <label class="field">
              <Ico n="search" s />
              <input
                value={filter}
                size={10}
                aria-label={`Filter rows of ${widget.name}`}
                placeholder="Filter rows"
                onInput={(e) => setFilter(e.currentTarget.value)}
              />
            </label>
          )}
          {table && (
            <button
              type="button"
              class="ctl sm"
              title="Download as CSV"
              onClick={() => downloadCsv(listed ?? table)}
            >
              CSV
            </button>
          )}
          {stored && (
            <Pin
              query={JSON.stringify({ ...stored, widget: widget.name })}
              view="pxl"
              title={widget.name}
            />
          )}
        </span>
      </header>
      <div class="dp-body" ref={body}>
        {size.height > 0 && (
          <WidgetBody
            widget={widget}
            table={table}
            run={run}
            size={size}
            kept={filtered?.rows}
            openRow={openRow}
            onRow={onRow}
          />
        )}
      </div>
    </section>
  );
}
