// Metric names as a tree of prefixes. Pure.
export interface Leaf {
  name: string;
  rest: string;
  series: number;
}
export interface Branch {
  prefix: string;
  leaves: Leaf[];
  series: number;
}
export type Row =
  { kind: 'branch'; branch: Branch; open: boolean } | { kind: 'leaf'; leaf: Leaf; depth: 0 | 1 };

// A branch longer than a screen is divided by the next part of its names, where some share one.
const LEAVES_MOST = 30,
  LEAVES_LEAST = 3;
/** Belfry's own metrics stay in one branch, so that they do not bury the user's. */
const OWN_PREFIX = 'belfry';
const firstParts = (name: string, n: number): string =>
  name
    .split(/(?=[_:])/)
    .slice(0, n)
    .join('') || name;

/** Groups by the first part of a name, then lengthens the prefix to what all of the group share. */
export function branches(metrics: readonly { name: string; series: number }[]): Branch[] {
  const groups = new Map<string, { name: string; series: number }[]>();
  const put = (group: string, m: { name: string; series: number }): void => {
    const g = groups.get(group);
    if (g) g.push(m);
    else groups.set(group, [m]);
  };
  for (const m of metrics) put(firstParts(m.name, 1), m);
  for (const [first, list] of [...groups]) {
    if (list.length <= LEAVES_MOST || first === OWN_PREFIX) continue;
    const count = new Map<string, number>();
    for (const m of list) {
      const p = firstParts(m.name, 2);
      count.set(p, (count.get(p) ?? 0) + 1);
    }
    groups.delete(first);
    for (const m of list) {
      const p = firstParts(m.name, 2);
      put(p !== m.name && count.get(p)! >= LEAVES_LEAST ? p : first, m);
    }
  }
  return [...groups]
    .map(([first, list]) => {
      let prefix = first;
      if (list.length > 1) {
        const parts = list[0]!.name.split('_');
        for (let n = parts.length - 1; n > 1; n--) {
          const p = parts.slice(0, n).join('_');
          if (list.every((m) => m.name === p || m.name.startsWith(p + '_'))) {
            prefix = p;
            break;
          }
        }
      }
      const leaves = list
        .map((m) => ({
          name: m.name,
          rest:
            list.length > 1 && m.name !== prefix && m.name.startsWith(prefix)
              ? m.name.slice(prefix.length)
              : m.name,
          series: m.series,
        }))
        .sort((a, b) => (a.name < b.name ? -1 : 1));
      return { prefix, leaves, series: leaves.reduce((s, l) => s + l.series, 0) };
    })
    .sort((a, b) => (a.prefix < b.prefix ? -1 : 1));
}

/** The rows on screen; a branch of one is its leaf. */
export function rowsOf(list: readonly Branch[], open: (prefix: string) => boolean): Row[] {
  const out: Row[] = [];
  for (const b of list) {
    if (b.leaves.length === 1) {
      out.push({ kind: 'leaf', leaf: b.leaves[0]!, depth: 0 });
      continue;
    }
    const o = open(b.prefix);
    out.push({ kind: 'branch', branch: b, open: o });
    if (o) for (const leaf of b.leaves) out.push({ kind: 'leaf', leaf, depth: 1 });
  }
  return out;
}
