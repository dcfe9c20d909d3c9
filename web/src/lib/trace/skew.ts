// Clock skew between hosts. A span that starts before its parent shows that their clocks differ. A late span does not: its
// caller may have timed out, or not waited. The Jaeger API has the same rule (src/api/jaeger/clock_skew.cpp). Pure.
import type { Span } from './types.ts';

export interface Skew {
  /** Spans that start before their parent. */
  spans: number;
  /** The largest difference found. */
  mostMs: number;
}
interface Parts {
  spans: readonly Span[];
  parent: Int32Array;
  /** Indexes, parents before their children. */
  order: Int32Array;
  /** In ms. */
  start: Float64Array;
  length: Float64Array;
}

/** Formats that count microseconds cut the rest off. */
const ROUNDING_MS = 0.002;

/**
 * Finds the spans that start before their caller. `change` moves them into the middle of the caller, and with them all
 * below that was measured by the same clock.
 */
export function mend({ spans, parent, order, start, length }: Parts, change: boolean): Skew {
  const out = { spans: 0, mostMs: 0 },
    moved = new Float64Array(spans.length);
  for (const i of order) {
    const p = parent[i]!;
    if (p < 0) continue;
    if (spans[p]!.resource === spans[i]!.resource) {
      moved[i] = moved[p]!;
      start[i]! += moved[i]!;
      continue;
    }
    const off = start[p]! - start[i]!;
    if (off <= ROUNDING_MS) continue;
    out.spans++;
    out.mostMs = Math.max(out.mostMs, off);
    if (!change) continue;
    moved[i] = start[p]! + Math.max(0, (length[p]! - length[i]!) / 2) - start[i]!;
    start[i]! += moved[i]!;
  }
  return out;
}
