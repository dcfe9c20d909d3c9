// The content of one widget, chosen by its kind. Used by the Live page and by PxL panels on dashboards.
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { can } from '../api/session.ts';
import { barsOf, histogramOf, timeSeriesOf } from '../lib/pxl/charts.ts';
import { graphOf } from '../lib/pxl/graph.ts';
import { profileOf } from '../lib/pxl/stacks.ts';
import type { Table } from '../lib/pxl/table.ts';
import type { Widget } from '../lib/pxl/vis.ts';
import { plural } from '../lib/units.ts';
import { Empty } from '../parts/empty.tsx';
import { asTables } from '../state/keyboard.ts';
import { BarWidget, HistogramWidget, TimeSeriesWidget } from './charts.tsx';
import { FlameWidget } from './flame.tsx';
import { GraphWidget } from './graphs.tsx';
import type { Run } from './run.ts';
import { exportedQueries } from './schedule_settings.ts';
import { TableWidget, type OpenRow } from './table.tsx';

const SERIES_MAX = 20,
  NOTE_PX = 18;

interface Size {
  width: number;
  height: number;
}
/** Converts a table once, and returns the function that renders it at a size. Throws if a column is missing. */
type Prepare = (t: Table, w: Widget, run: Run) => (size: Size) => JSX.Element;

const graph: Prepare = (t, w) => {
  const data = graphOf(t, w.kind, w.spec);
  return () => <GraphWidget data={data} />;
};
const KINDS: Record<string, Prepare> = {
  TimeseriesChart: (t, w, { range, source, args }) => {
    const data = timeSeriesOf(t, w.spec, range, SERIES_MAX);
    if (!data.matrix.timesMs.length)
      return () => (
        <Empty icon="clock" title="No complete interval yet">
          A shorter time range has shorter intervals.
        </Empty>
      );
    const queries = can('pxl.write') ? exportedQueries(source, args, w, t) : [];
    return (size) => (
      <TimeSeriesWidget data={data} title={w.name} range={range} queries={queries} {...size} />
    );
  },
  HistogramChart: (t, w) => {
    const data = histogramOf(t, w.spec);
    return ({ width }) => <HistogramWidget data={data} width={width} />;
  },
  BarChart: (t, w) => {
    const data = barsOf(t, w.spec);
    return () => <BarWidget data={data} />;
  },
  Graph: graph,
  RequestGraph: graph,
  StackTraceFlameGraph: (t, w) => {
    const data = profileOf(t, w.spec);
    return () => <FlameWidget data={data} />;
  },
};

/** A kind that is not supported is shown as a table. */
export const showsTable = (w: Widget): boolean => asTables.value || !Object.hasOwn(KINDS, w.kind);

export function WidgetBody({
  widget,
  table,
  run,
  size,
  kept,
  openRow,
  onRow,
}: {
  widget: Widget;
  table: Table | undefined;
  run: Run;
  size: Size;
  /** The rows that a table lists. Default: all. */
  kept?: Table['rows'];
  openRow: OpenRow | null;
  onRow: (row: OpenRow) => void;
}) {
  const asTable = showsTable(widget);
  const render = useMemo(() => {
    try {
      return table?.rows.length && !asTable ? KINDS[widget.kind]!(table, widget, run) : null;
    } catch (e) {
      return e as Error;
    }
  }, [table, asTable]);
  if (!table)
    return <Empty icon="alert" title={`The script returned no table "${widget.table}"`} />;
  if (!table.rows.length) return <Empty icon="clock" title="No data in this time range" />;
  if (render instanceof Error)
    return (
      <Empty icon="alert" title="The widget does not match its table">
        {render.message}
      </Empty>
    );
  return (
    <>
      {table.truncated && (
        <p class="dp-more cut px-truncated" title="Add a filter or shorten the time range.">
          Truncated to {plural(table.rows.length, 'row')}
        </p>
      )}
      {widget.kind !== 'Table' && !Object.hasOwn(KINDS, widget.kind) && (
        <p class="dp-more">{widget.kind} is not supported, so the data is shown as a table.</p>
      )}
      {render ? (
        render({ ...size, height: size.height - (table.truncated ? NOTE_PX : 0) })
      ) : (
        <TableWidget
          table={table}
          kept={kept ?? table.rows}
          {...size}
          nowMs={run.range.toMs}
          openRow={openRow}
          onRow={onRow}
        />
      )}
    </>
  );
}
