// The graph widget.
import { useMemo, useState } from 'preact/hooks';
import { CallGraph, type Calls, type GraphNode } from '../draw/call_graph.tsx';
import type { Graph } from '../lib/pxl/graph.ts';
import type { Cell } from '../lib/pxl/table.ts';
import { fmt } from '../lib/units.ts';
import { CellText } from './links.tsx';

const EDGE_PX = { min: 1, max: 5 },
  DETAIL_LINES_MAX = 8;

function callsOf({ edges, unit }: Graph): Calls {
  const heaviest = Math.max(...edges.map((e) => e.weight)) || 1,
    totals = new Map<string, { cell: Cell; sent: number; received: number; failed: number }>(),
    totalOf = (cell: Cell) => {
      if (!totals.has(cell.text)) totals.set(cell.text, { cell, sent: 0, received: 0, failed: 0 });
      return totals.get(cell.text)!;
    };
  for (const e of edges) {
    totalOf(e.from).sent += e.weight;
    totalOf(e.to).received += e.weight;
    totalOf(e.to).failed += e.weight * (e.failed ?? 0);
  }
  return {
    nodes: [...totals].map(([name, { cell, sent, received, failed }]): GraphNode => {
      const below = fmt(received || sent, unit);
      return {
        name,
        kind: cell.link && cell.link.script !== 'ip' ? 'service' : 'outside',
        weight: received || sent,
        failed: received ? failed / received : null,
        below,
        says: `${name}, ${below}`,
      };
    }),
    edges: edges.map((e) => ({
      from: e.from.text,
      to: e.to.text,
      type: '',
      weight: e.weight,
      width: EDGE_PX.min + (EDGE_PX.max - EDGE_PX.min) * Math.sqrt(e.weight / heaviest),
      failed: e.failed,
      label: fmt(e.weight, unit),
      says: [`${e.from.text} → ${e.to.text}`, ...e.details.slice(0, DETAIL_LINES_MAX)].join('\n'),
    })),
  };
}

export function GraphWidget({ data }: { data: Graph }) {
  const [chosen, setChosen] = useState(''),
    calls = useMemo(() => callsOf(data), [data]),
    cell = data.edges.flatMap((e) => [e.from, e.to]).find((c) => c.text === chosen);
  return (
    <div class={'px-graph' + (data.edges.some((e) => e.failed !== null) ? '' : ' no-errors')}>
      {cell?.link && (
        <p class="px-chosen">
          Open <CellText cell={cell} />
        </p>
      )}
      <CallGraph
        g={calls}
        chosen={chosen}
        thicker={`more ${data.weightName}`}
        onOpen={(n) => setChosen(n.name === chosen ? '' : n.name)}
      />
    </div>
  );
}
