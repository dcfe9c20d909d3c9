// The spans of a trace as a tree in the order in which they are drawn. Pure, and linear: a trace may have 100,000 spans.
import type { Span, TraceData } from './types.ts';
import { mend, type Skew } from './skew.ts';

export interface Trace {
  id: string;
  /** Parents before their children, children by start; everything below has the same order. */
  spans: readonly Span[];
  services: readonly string[];
  /** Index of the parent, -1 for roots. */
  parent: Int32Array;
  depth: Int32Array;
  children: Int32Array;
  /** The descendants of i are i + 1 to after[i] - 1. */
  after: Int32Array;
  /** Milliseconds since the trace began, and how long. */
  at: Float64Array;
  took: Float64Array;
  startMs: number;
  tookMs: number;
  errors: number;
  /** Spans whose parent is not in the trace, or that are their own ancestor. */
  orphans: readonly number[];
  /** Spans that began before their caller by the clocks of other machines. */
  skew: Skew;
  /** How many spans lie below calls of a span that are not in this part of the trace; null when all are here. */
  left: Int32Array | null;
}

const MS_IN_NS = 1e6,
  /** Spans with one id that are looked at; more than two mean that ids are not ids. */
  SAME_MOST = 16;

/** Who called whom, by index. -1: a root; -2: a parent is named that is not there. */
function parentsOf(spans: readonly Span[]): Int32Array {
  const byId = new Map<string, number>(),
    same = new Int32Array(spans.length).fill(-1), // the span before with the same id
    out = new Int32Array(spans.length);
  spans.forEach((s, i) => {
    same[i] = byId.get(s.id) ?? -1;
    byId.set(s.id, i);
  });
  /** The best of those with an id, which are seldom more than one. */
  const choose = (id: string, not: number, rank: (s: Span) => number): number => {
    let best = -1,
      most = 0;
    for (let j = byId.get(id) ?? -1, n = 0; j >= 0 && n < SAME_MOST; j = same[j]!, n++)
      if (j !== not && rank(spans[j]!) >= most) {
        best = j;
        most = rank(spans[j]!);
      }
    return most > 0 ? best : -1;
  };
  spans.forEach((s, i) => {
    // Zipkin gives the two sides of a call one id: the server's span lies below the client's.
    const twin =
      s.kind === 'server' && (same[i]! >= 0 || byId.get(s.id) !== i)
        ? choose(s.id, i, (o) => Number(o.kind === 'client'))
        : -1;
    if (twin >= 0) {
      out[i] = twin;
      return;
    }
    if (!s.parent) {
      out[i] = -1;
      return;
    }
    const parent = choose(s.parent, i, (o) =>
      o.resource === s.resource ? 3 : o.kind !== 'client' ? 2 : 1,
    );
    out[i] = parent < 0 ? -2 : parent;
  });
  return out;
}

/** Spans in a circle have no way to a root: the first of each circle becomes one. */
function cutCircles(parent: Int32Array): void {
  const seen = new Int32Array(parent.length); // the walk that came by, 0: none yet
  for (let i = 0; i < parent.length; i++) {
    let at = i;
    while (at >= 0 && !seen[at]) {
      seen[at] = i + 1;
      at = parent[at]!;
    }
    if (at >= 0 && seen[at] === i + 1) parent[at] = -2;
  }
}

/** Parents before their children, children by start. `after` goes by place, not by index. */
function preorder(
  parent: Int32Array,
  start: Float64Array,
): { order: Int32Array; place: Int32Array; after: Int32Array } {
  const n = parent.length;
  // Lists of children that are linked from the first to the last.
  const byStart = Int32Array.from(parent.keys()).sort((a, b) => start[b]! - start[a]! || b - a),
    child = new Int32Array(n).fill(-1),
    next = new Int32Array(n).fill(-1);
  let top = -1;
  for (const i of byStart) {
    const p = parent[i]!;
    next[i] = p < 0 ? top : child[p]!;
    if (p < 0) top = i;
    else child[p] = i;
  }
  const order = new Int32Array(n),
    place = new Int32Array(n),
    after = new Int32Array(n);
  let count = 0;
  for (let i = top; i >= 0;) {
    place[i] = count;
    order[count++] = i;
    if (child[i]! >= 0) {
      i = child[i]!;
      continue;
    }
    while (i >= 0) {
      after[place[i]!] = count;
      if (next[i]! >= 0) break;
      i = parent[i]!;
    }
    i = i < 0 ? -1 : next[i]!;
  }
  return { order, place, after };
}

/** In ms since the first. */
function timesOf({ spans, columns }: TraceData) {
  const ms = (ns: number): number => ns / MS_IN_NS;
  if (columns)
    return {
      first: BigInt(columns.start_ns),
      start: Float64Array.from(columns.after_ns, ms),
      length: Float64Array.from(columns.durations_ns, ms),
    };
  const starts = spans.map((s) => BigInt(s.start_ns)),
    first = starts.reduce((a, b) => (b < a ? b : a), starts[0] ?? 0n);
  return {
    first,
    start: Float64Array.from(starts, (s) => ms(Number(s - first))),
    length: Float64Array.from(spans, (s) => ms(s.duration_ns)),
  };
}

/** Of each span those that its missing calls have below them. */
function leftOf(spans: readonly Span[], parent: Int32Array): Int32Array | null {
  if (!spans.some((s) => s.below)) return null;
  const out = Int32Array.from(spans, (s) => s.below ?? 0);
  parent.forEach((p, i) => {
    if (p >= 0) out[p] = Math.max(0, out[p]! - (spans[i]!.below ?? 0) - 1);
  });
  return out.some((x) => x > 0) ? out : null;
}

/** `mended`: spans without a parent lie below the root, and clocks that are off are put right. */
export function arrange(data: TraceData, mended = true): Trace {
  const n = data.spans.length,
    given = data.spans,
    { first, start, length } = timesOf(data),
    parent = data.columns ? Int32Array.from(data.columns.parents) : parentsOf(given);
  if (!data.columns) cutCircles(parent);
  const lost: number[] = [],
    roots: number[] = [];
  parent.forEach((p, i) => {
    if (p === -2) lost.push(i);
    if (p === -1) roots.push(i);
  });
  const home = mended && roots.length === 1 ? roots[0]! : -1;
  for (const i of lost) parent[i] = home;

  let { order, place, after } = preorder(parent, start);
  const skew = mend({ spans: given, parent, order, start, length }, mended);
  if (mended && skew.spans) ({ order, place, after } = preorder(parent, start));
  const spans = Array.from(order, (i) => given[i]!),
    up = Int32Array.from(order, (i) => (parent[i]! < 0 ? -1 : place[parent[i]!]!)),
    depth = new Int32Array(n),
    children = new Int32Array(n);
  for (let i = 0; i < n; i++)
    if (up[i]! >= 0) {
      depth[i] = depth[up[i]!]! + 1;
      children[up[i]!]!++;
    }
  const at = Float64Array.from(order, (i) => start[i]!),
    took = Float64Array.from(order, (i) => length[i]!);
  let from = Infinity,
    to = 0;
  for (let i = 0; i < n; i++) {
    from = Math.min(from, at[i]!);
    to = Math.max(to, at[i]! + took[i]!);
  }
  if (!n) from = 0;
  for (let i = 0; i < n; i++) at[i]! -= from;
  return {
    id: data.id,
    spans,
    services: spans.map((s) => data.resources[s.resource]?.service || 'unknown'),
    parent: up,
    depth,
    children,
    after,
    at,
    took,
    startMs: Number(first / 1000n) / 1000 + from,
    tookMs: to - from,
    errors: spans.reduce((sum, s) => sum + Number(s.status === 'error'), 0),
    orphans: lost.map((i) => place[i]!).sort((a, b) => a - b),
    skew,
    left: data.columns ? null : leftOf(spans, up),
  };
}
