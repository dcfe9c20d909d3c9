// Reads all lines of a query from an API that pages by timestamp only. Pure.
import { following, tied, type LogRow } from './line.ts';

export interface Paged {
  rows: LogRow[];
  /** `most` was reached before the oldest line. */
  more: boolean;
  /** Timestamps that have more lines than one response can hold; the rest of their lines is missing. */
  overfull: number;
}

/** `read` returns the newest `limit` lines before `end`, in nanoseconds. */
export async function readAllLines(
  read: (end: string, limit: number) => Promise<readonly LogRow[]>,
  lastEnd: string,
  sizes: { page: number; pageMost: number; most: number },
): Promise<Paged> {
  const rows: LogRow[] = [];
  let end = lastEnd,
    limit = sizes.page,
    overfull = 0;
  for (;;) {
    const next = await read(end, limit);
    for (const x of following(rows, next)) rows.push(x);
    if (next.length < limit) return { rows, more: false, overfull };
    if (rows.length >= sizes.most) return { rows, more: true, overfull };
    // The next page repeats the lines of the last timestamp, so it must be larger than their number.
    const repeated = tied(rows),
      stuck = repeated >= sizes.pageMost;
    overfull += Number(stuck);
    end = String(BigInt(rows.at(-1)!.timeNs) + (stuck ? 0n : 1n));
    limit = stuck ? sizes.page : Math.min(sizes.pageMost, sizes.page + 2 * repeated);
  }
}
