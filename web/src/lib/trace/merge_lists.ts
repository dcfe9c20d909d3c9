// Combines the trace or span lists of adjacent time ranges.
import type { TraceListing, TraceSort } from '../../api/types.ts';

interface Ranked {
  id: string;
  trace?: string;
  start_ms: number;
  duration_ms: number;
  spans?: number;
  errors?: number;
}
export type Listing<Row> = TraceListing & { rows: readonly Row[] };

const RANKS: Record<TraceSort, (row: Ranked) => number> = {
  newest: () => 0,
  oldest: (row) => -row.start_ms,
  duration: (row) => row.duration_ms,
  spans: (row) => row.spans ?? 0,
  errors: (row) => row.errors ?? 0,
};

/** A trace that crosses the boundary is in both lists, so their totals cannot be added up. */
export function mergeLists<Row extends Ranked>(
  newer: Listing<Row>,
  older: Listing<Row>,
  sort: TraceSort,
  limit: number,
): Listing<Row> {
  const keyOf = (row: Row): string => `${row.trace} ${row.id} ${row.start_ms}`,
    known = new Set(newer.rows.map(keyOf)),
    rows = [...newer.rows, ...older.rows.filter((row) => !known.has(keyOf(row)))],
    more = newer.more || older.more || rows.length > limit;
  rows.sort((a, b) => RANKS[sort](b) - RANKS[sort](a));
  return { rows: rows.slice(0, limit), more, total: more ? undefined : rows.length };
}
