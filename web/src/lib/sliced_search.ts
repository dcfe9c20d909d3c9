// Runs a slow search as a series of time slices, newest first, so that it has partial results and progress.
import type { Range } from './timespec.ts';

export interface Sliced<T> {
  range: Range;
  load: (range: Range, signal: AbortSignal) => Promise<T>;
  merge: (newer: T, older: T) => T;
  /** Older slices cannot change the result. */
  isFull: (found: T) => boolean;
}
export interface Searched<T> {
  range: Range;
  /** `found` covers the range from here to its end. */
  fromMs: number;
  found: T | null;
}

const FIRST_SLICES = 64,
  SLICES_MAX = 1024,
  /** The data may be much denser further back. */
  SLICES_MIN = 8,
  GROWTH_MAX = 4;

/** Null if it takes longer than `ms`; the request is then canceled. */
async function loadWithin<T>(
  search: Sliced<T>,
  ms: number,
  signal: AbortSignal,
): Promise<T | null> {
  const attempt = new AbortController(),
    abort = (): void => attempt.abort(),
    timer = setTimeout(abort, ms);
  signal.addEventListener('abort', abort);
  try {
    return await search.load(search.range, attempt.signal);
  } catch (e) {
    if (signal.aborted || !attempt.signal.aborted) throw e;
    return null;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}

/** Most searches take less than `sliceMs` and one request. `resumed` is the last report of a search that was stopped. */
export async function searchInSlices<T>(
  search: Sliced<T>,
  signal: AbortSignal,
  report: (progress: Searched<T>) => void,
  resumed: Searched<T> | null = null,
  sliceMs = 1500,
): Promise<T> {
  const whole = resumed ? null : await loadWithin(search, sliceMs, signal);
  if (whole !== null) return whole;
  let done = resumed ?? { range: search.range, fromMs: search.range.toMs, found: null };
  const { range } = done,
    lengthMs = range.toMs - range.fromMs;
  for (let widthMs = lengthMs / FIRST_SLICES; ;) {
    signal.throwIfAborted();
    report(done);
    const fromMs = Math.max(range.fromMs, Math.floor(done.fromMs - Math.max(1, widthMs))),
      began = performance.now(),
      older = await search.load({ fromMs, toMs: done.fromMs }, signal),
      found = done.found === null ? older : search.merge(done.found, older),
      // Slices shrink only when they are far too slow, because latency alone would make them ever smaller.
      speed = sliceMs / (performance.now() - began),
      growth = speed < 1 / GROWTH_MAX ? 1 / 2 : Math.min(GROWTH_MAX, Math.max(1.25, speed));
    if (fromMs === range.fromMs || search.isFull(found)) return found;
    done = { range, fromMs, found };
    widthMs = Math.min(lengthMs / SLICES_MIN, Math.max(lengthMs / SLICES_MAX, widthMs * growth));
  }
}
