// The filters of the search bar as conditions about spans. Pure.
import { wordsOfChips } from '../bar_filters.ts';
import { aliasesOf } from '../entity.ts';
import type { Chip } from '../query_string.ts';
import { asksNumbers } from '../traceql.ts';
import { groupsOf, traceqlOfGroups, withGroups, type Groups } from './filters.ts';

/** A span must name the environment. Otherwise one span of a shared proxy would put its trace into all of them. */
function environmentGroups(value: string): Groups {
  const any = aliasesOf('environment').map((name) => ({
    key: `resource.${name.replaceAll('_', '.')}`,
    op: '=' as const,
    value,
  }));
  return value && any.length ? [any] : [];
}

/** The query as it is asked while the filters hold. */
export function withBar(q: string, filters: readonly Chip[], environment = ''): string {
  const more = [...groupsOf(wordsOfChips(filters)), ...environmentGroups(environment)];
  // Numbers are calculated of the spans that pass.
  return more.length && asksNumbers(q) ? `${traceqlOfGroups(more)} | ${q}` : withGroups(q, more);
}
