// Turns a result table into the edges of a Graph or RequestGraph widget. Pure.
import { labelAt, optionalColumn, requiredColumn } from './charts.ts';
import { cellOf, columnIndex, measureOf, type Cell, type Row, type Table } from './table.ts';
import { objectOf, textOf, textsOf, type JsonObject } from './json.ts';
import type { Unit } from '../units.ts';

export interface Edge {
  from: Cell;
  to: Cell;
  weight: number;
  /** The share of failed requests, if the widget has one. */
  failed: number | null;
  /** One line for each row between these nodes. */
  details: string[];
}
export interface Graph {
  edges: Edge[];
  /** The column of the weights. Without one, an edge weighs as much as it has rows. */
  weightName: string;
  unit: Unit;
}

/** Each end of an edge is named by the first of its columns that has a value. */
interface Columns {
  from: number[];
  to: number[];
  weight: number;
  failed: number;
  details: number[];
}

function graphColumns(t: Table, spec: JsonObject): Columns {
  if (spec['dotColumn'])
    throw new Error('Graphs in DOT format are not supported. Use adjacencyList.');
  const list = objectOf(spec['adjacencyList']);
  return {
    from: [requiredColumn(t, list['fromColumn'])],
    to: [requiredColumn(t, list['toColumn'])],
    weight: optionalColumn(t, spec['edgeWeightColumn']),
    failed: -1,
    details: textsOf(spec['edgeHoverInfo'])
      .map((name) => columnIndex(t, name))
      .filter((c) => c >= 0),
  };
}

function requestGraphColumns(t: Table, spec: JsonObject): Columns {
  const column = (key: string): number => columnIndex(t, textOf(spec[`${key}Column`])),
    present = (...keys: string[]): number[] => keys.map(column).filter((c) => c >= 0),
    end = (side: string): number[] => {
      const columns = present(`${side}Service`, `${side}Pod`, `${side}IP`);
      return columns.length ? columns : [requiredColumn(t, spec[`${side}PodColumn`])];
    };
  return {
    from: end('requestor'),
    to: end('responder'),
    weight: column('requestsPerSecond'),
    failed: column('errorRate'),
    details: present('requestsPerSecond', 'errorRate', 'p50', 'p90', 'p99'),
  };
}

export function graphOf(t: Table, kind: string, spec: JsonObject): Graph {
  const c = kind === 'RequestGraph' ? requestGraphColumns(t, spec) : graphColumns(t, spec),
    weightColumn = t.columns[c.weight],
    measure = weightColumn && measureOf(weightColumn),
    node = (row: Row, columns: number[]): Cell =>
      columns.map((i) => cellOf(t.columns[i]!, row[i], 0)).find((cell) => cell.text) ?? {
        text: 'unknown',
      },
    edges = new Map<string, Edge>();
  for (const row of t.rows) {
    const from = node(row, c.from),
      to = node(row, c.to),
      key = JSON.stringify([from.text, to.text]),
      weight = measure ? Math.max(0, Number(row[c.weight]) * measure.factor || 0) : 1,
      edge = edges.get(key) ?? { from, to, weight: 0, failed: null, details: [] };
    edges.set(key, edge);
    if (c.failed >= 0)
      edge.failed =
        ((edge.failed ?? 0) * edge.weight + Number(row[c.failed]) * weight) /
        (edge.weight + weight || 1);
    edge.weight += weight;
    edge.details.push(
      c.details.map((i) => `${t.columns[i]!.name} ${labelAt(t, row, i)}`).join(', '),
    );
  }
  return {
    edges: [...edges.values()],
    weightName: weightColumn?.name ?? 'rows',
    unit: measure?.unit ?? 'count',
  };
}
