// The log or trace search of a page: its progress, and stopping it together with the panels that scan the same data.
import { type Signal, signal } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { scanQueue } from '../lib/scan_queue.ts';
import { type Searched, searchInSlices, type Sliced } from '../lib/sliced_search.ts';
import { type Loaded, useAsk } from './live.ts';
import { param } from './url.ts';

export const searchStopped = signal(false);

/** `useAsk` for a request that is canceled, and not refreshed, while the search is stopped. */
export function useScan<T>(
  load: ((signal: AbortSignal) => Promise<T>) | null,
  deps: readonly unknown[],
  about = '',
): Signal<Loaded<T>> {
  return useAsk(load, deps, about, searchStopped.value);
}

/** For every scan beside the search itself. The page then holds at most two of the tenant's query slots. */
export const queued = scanQueue();
/** Priorities for `queued`. Facets have the default, which is the lowest. */
export const HISTOGRAM_PRIORITY = 2,
  FIELDS_PRIORITY = 1;

const BRIEF_MS = 5000;

/** For a scan that the user has not asked for and cannot stop. The timeout includes the time in the queue. */
export const briefly =
  <T>(load: (signal: AbortSignal) => Promise<T>) =>
  (stop: AbortSignal): Promise<T> => {
    const timeout = AbortSignal.timeout(BRIEF_MS);
    return queued(load)(AbortSignal.any([stop, timeout])).catch((e: unknown) => {
      throw timeout.aborted
        ? new Error('It takes too long. Choose a longer time range to search them.')
        : e;
    });
  };

export interface Search<T> extends Loaded<T> {
  /** Of a slow search that is running, was stopped or has failed. */
  progress: Searched<T> | null;
  /** `data` covers only a part of the range. */
  partial: boolean;
  /** It was stopped before it had any result, so there is nothing to show or wait for. */
  idle: boolean;
}

/** `about` identifies the search, apart from its time range. A refresh keeps the previous result until it is complete. */
export function useSearch<T>(search: Sliced<T> | null, about: string): Search<T> {
  const key = search && `${param('t')} ${about}`,
    [reported, setReported] = useState<{ key: string | null; progress: Searched<T> } | null>(null),
    completed = useRef<string | null>(null),
    resumable = useRef<Searched<T> | null>(null),
    progress = reported?.key === key ? reported.progress : null,
    l = useScan(
      search &&
        (async (s) => {
          const resumed = resumable.current;
          resumable.current = null;
          const report = (next: Searched<T>): void => setReported({ key, progress: next }),
            found = await searchInSlices(search, s, report, resumed);
          s.throwIfAborted();
          completed.current = key;
          setReported(null);
          return found;
        }),
      [key, search?.range.fromMs, search?.range.toMs],
      about,
    ).value,
    partial = progress !== null && completed.current !== key;
  if (searchStopped.value || !progress) resumable.current = progress;
  useEffect(
    () => () => {
      searchStopped.value = false;
      setReported(null);
    },
    [key],
  );
  const data = partial ? progress.found : l.data;
  return { ...l, data, progress, partial, idle: data === null && searchStopped.value };
}
