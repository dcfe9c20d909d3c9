// The filters of the search bar as conditions about spans. Pure.
import { wordsOfChips } from '../bar_filters.ts';
import type { Chip } from '../query_string.ts';
import { asksNumbers } from '../traceql.ts';
import { groupsOf, traceqlOfGroups, withGroups } from './filters.ts';

/** The query as it is asked while the filters hold. */
export function withBar(q: string, filters: readonly Chip[]): string {
  const more = groupsOf(wordsOfChips(filters));
  // Numbers are calculated of the spans that pass.
  return more.length && asksNumbers(q) ? `${traceqlOfGroups(more)} | ${q}` : withGroups(q, more);
}
