// What many traces or spans say together: a selection against the others, and all their calls as one tree.
import type { Range } from '../lib/timespec.ts';
import { get, qs } from './http.ts';
import type {
  Responses,
  Shares,
  ValueShares,
  FieldShares,
  OperationTimes,
  TraceDifference as Difference,
  MergedCall,
} from './types.ts';

export type { Shares, ValueShares, FieldShares, OperationTimes, Difference, MergedCall };

export const getDifference = (
  p: {
    q: string;
    range: Range;
    of: 'traces' | 'spans';
    /** TraceQL; '' with `within`: all in that time. */
    selection: string;
    within: Range | null;
    limit: number;
  },
  signal?: AbortSignal,
): Promise<Difference> => {
  const s = (ms: number | undefined): string | undefined =>
    ms === undefined ? undefined : (ms / 1000).toFixed(3);
  return get(
    '/api/v1/belfry/traces/difference' +
      qs({
        q: p.q,
        start: s(p.range.fromMs),
        end: s(p.range.toMs),
        of: p.of,
        selection: p.selection,
        selection_start: s(p.within?.fromMs),
        selection_end: s(p.within?.toMs),
        limit: p.limit,
      }),
    signal,
  );
};

export const getMergedCalls = (
  q: string,
  range: Range,
  signal?: AbortSignal,
): Promise<Responses['GET traces/calls']> =>
  get(
    '/api/v1/belfry/traces/calls' +
      qs({ q, start: String(range.fromMs / 1000), end: String(range.toMs / 1000) }),
    signal,
  );
