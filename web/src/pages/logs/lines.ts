// The lines on the page: the newest ones again and again, until somebody reads on; older ones when they are scrolled to.
import { useEffect, useRef, useState } from 'preact/hooks';
import { findLines, linesIn, within, type Lines } from '../../api/logs.ts';
import { isAbort, messageOf } from '../../api/http.ts';
import { following, tied, type LogRow } from '../../lib/logs/line.ts';
import type { Range } from '../../lib/timespec.ts';
import { type Search, useSearch } from '../../state/search.ts';
import { toast } from '../../state/toast.ts';

const AT_FIRST = 1000,
  OLDER = 5000,
  ABOVE = 50;
/** A browser holds them easily; who needs more exports them. */
export const ROWS_MOST = 50_000;

interface Held {
  rows: readonly LogRow[];
  more: boolean;
}
interface Found extends Lines {
  query: string;
}
export interface Reading {
  l: Search<Found>;
  rows: readonly LogRow[];
  /** There are older ones. */
  more: boolean;
  /** The list stands still. */
  held: boolean;
  /** Lines that came since; those that an answer has no room for are not counted. */
  newer: number;
  hold: () => void;
  release: () => void;
  older: () => void;
  /** Goes to the lines of a time that the newest ones do not reach. */
  seek: (timeNs: string) => void;
}

const mergeFound = (newer: Found, older: Found): Found => ({
  query: newer.query,
  rows: [...newer.rows, ...older.rows].slice(0, AT_FIRST),
  more: newer.rows.length + older.rows.length >= AT_FIRST,
  warnings: [...new Set([...newer.warnings, ...older.warnings])],
  bytesRead: newer.bytesRead + older.bytesRead,
  ms: newer.ms + older.ms,
});

export function useLines(query: string | null, r: Range, key: string): Reading {
  const l = useSearch<Found>(
      query === null
        ? null
        : {
            range: r,
            load: async (range, s) => ({
              ...(await linesIn({ query, range, limit: AT_FIRST, partial: 'true' }, s)),
              query,
            }),
            merge: mergeFound,
            isFull: (found) => found.more,
          },
      query ?? '',
    ),
    [held, setHeld] = useState<Held | null>(null),
    asking = useRef<AbortController | null>(null);
  const release = (): void => {
    asking.current?.abort();
    asking.current = null;
    setHeld(null);
  };
  useEffect(() => release, [query, key]);
  const shown: Held = held ?? { rows: l.data?.rows ?? [], more: l.data?.more ?? false },
    first = shown.rows[0]?.timeNs ?? '',
    /** While a new search runs, the lines of the one before are still here; they are not held, nor is a partial result. */
    hold = (what: Held): void => {
      if (l.data?.query === query && !l.partial) setHeld((h) => h ?? what);
    };
  /** Other lines than the newest ones; one question at a time. */
  const fetch = (ask: (query: string, signal: AbortSignal) => Promise<Held>): void => {
    if (asking.current || query === null || l.partial || l.data?.query !== query) return;
    const stop = new AbortController();
    asking.current = stop;
    hold(shown);
    ask(query, stop.signal).then(
      (next) => {
        if (stop.signal.aborted) return;
        asking.current = null;
        setHeld(next);
      },
      (e: unknown) => {
        if (stop.signal.aborted || isAbort(e)) return;
        asking.current = null;
        toast({ kind: 'error', text: 'Could not load older lines', detail: messageOf(e) });
      },
    );
  };
  const older = (): void => {
    const last = shown.rows[shown.rows.length - 1];
    if (!last || !shown.more) return;
    fetch(async (query, signal) => {
      const next = await findLines(
          {
            query,
            start: within(r).start,
            end: String(BigInt(last.timeNs) + 1n),
            limit: OLDER + tied(shown.rows),
          },
          signal,
        ),
        rows = [...shown.rows, ...following(shown.rows, next.rows)];
      return { rows, more: next.more && rows.length < ROWS_MOST };
    });
  };
  const seek = (timeNs: string): void => {
    if (timeNs < within(r).start) return;
    fetch(async (query, signal) => {
      const [after, before] = await Promise.all([
        findLines(
          { query, start: timeNs, end: within(r).end, limit: ABOVE, oldestFirst: true },
          signal,
        ),
        findLines({ query, start: within(r).start, end: timeNs, limit: AT_FIRST }, signal),
      ]);
      return { rows: [...after.rows.reverse(), ...before.rows], more: before.more };
    });
  };
  return {
    l,
    rows: shown.rows,
    more: shown.more,
    held: !!held,
    newer: held ? (l.data?.rows ?? []).filter((x) => x.timeNs > first).length : 0,
    hold: () => hold(shown),
    release,
    older,
    seek,
  };
}
