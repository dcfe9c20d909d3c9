// The filters of the search bar: read from typed text, displayed, and handed to the pages. Pure.
import { operatorOf, readWords, type Word } from './filter_syntax.ts';
import type { Chip } from './query_string.ts';

/** Null if the text has free text, or an OR that chips cannot express. */
export function readChips(text: string): Chip[] | null {
  const words = readWords(text);
  if (!words.length || words.some((w) => !w.field || w.or)) return null;
  return words.flatMap(({ field, not, op, any }) =>
    any.map((value) => ({ name: field, value, not, ...(op && { op }) })),
  );
}

/** `job:requests:rate5m` and `db-1:9100` parse as filters, but are more likely the name of a metric or a host. */
export function mayBeName(text: string): boolean {
  const [w, second] = readWords(text);
  return !!w && !second && !w.bare && !w.not && !/^(service|host|level)$/.test(w.field);
}

/** A single equality filter, whose values can be suggested. It is `open` until its value begins. */
export function chipOf(text: string): (Chip & { open: boolean }) | null {
  const closed = text.replace(/^(\s*[^\s=:!≠]+)\s*(!?=|[≠:])\s*$/, '$1$2""'),
    [chip, second] = (!mayBeName(closed) && readChips(closed)) || [];
  return chip && !second && !chip.op ? { ...chip, open: !chip.value } : null;
}

/** What a chip displays before its value. */
export const chipHead = (c: Chip): string => c.name + operatorOf(c).replace('!=', '≠');

/** Several values of one name are alternatives. All other filters must hold together. */
export function wordsOfChips(chips: readonly Chip[]): Word[] {
  const out: Word[] = [],
    equal = (x: Chip | Word): boolean => !x.not && !x.op;
  for (const c of chips) {
    const same = out.find((w) => equal(c) && equal(w) && w.field === c.name);
    if (same) same.any = [...same.any, c.value];
    else out.push({ not: c.not, field: c.name, op: c.op ?? '', any: [c.value], exact: true });
  }
  return out;
}
