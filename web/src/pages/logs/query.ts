// What is asked for: words, or LogQL. The address has what was written; words become LogQL here.
import { computed, signal } from '@preact/signals';
import { wordsOfChips } from '../../lib/bar_filters.ts';
import { logqlIn } from '../../lib/environment.ts';
import { withoutComments } from '../../lib/highlight.ts';
import { withControls } from '../../lib/logs/line.ts';
import { logqlOf, matchesText, resolve, type Places } from '../../lib/logs/logql.ts';
import { looksLikeLogql, readWords, writeWords, type Word } from '../../lib/filter_syntax.ts';
import { chips, environment, param, setParams } from '../../state/url.ts';

/** Where fields are, as far as lines have been seen; null before the first answer. */
export const places = signal<Places | null>(null);
export const learn = (more: Places): void => {
  const old = places.peek(),
    out = new Map(old);
  // A query that reads texts has their fields as if they had been sent.
  for (const [k, v] of more) if (v !== 'sent' || !out.has(k)) out.set(k, v);
  if (!old || [...out].some(([k, v]) => old.get(k) !== v)) places.value = out;
};

/** Searching attributes needs a full scan. Beyond this size of the time range, it is done only on request. */
export const SCAN_BYTES_MOST = 64 * 2 ** 20;
/** The size of the logs in the time range; null before the first response. */
export const rangeBytes = signal<number | null>(null);
export const searchesEverywhere = computed(
  () => param('in') === 'all' || (rangeBytes.value ?? 0) <= SCAN_BYTES_MOST,
);

/** A LogQL query is recognized in the simple search, too. */
export const logqlText = computed(
  () => param('q') || (looksLikeLogql(param('w')) ? param('w') : ''),
);
export const isLogql = computed(() => logqlText.value !== '');
const barWords = computed(() => wordsOfChips(chips.value));
/** The simple search together with the filters of the search bar. */
export const searchedWords = computed((): Word[] =>
  isLogql.value ? [] : [...readWords(withControls(param('w'))), ...barWords.value],
);

/** Null while it is not known yet where a field is, or how much there is to scan. */
export const unscopedQuery = computed((): string | null => {
  if (isLogql.value) {
    const own = withoutComments(logqlText.value, 'logql');
    // A query for numbers has no place for filters behind it.
    if (!barWords.value.length || !own.trim().startsWith('{')) return own;
    return own + logqlOf(barWords.value, asSent(places.value ?? new Map())).slice('{}'.length);
  }
  const words = searchedWords.value;
  if (!places.value && words.some((w) => w.field)) return null;
  if (rangeBytes.value === null && words.length) return null;
  return logqlOf(words, places.value ?? new Map(), searchesEverywhere.value);
});
/** The search within the selected environment. */
export const query = computed(
  () => unscopedQuery.value && logqlIn(unscopedQuery.value, environment.value),
);
/** The same search in messages only, which uses the index. */
export const indexedQuery = computed(() =>
  isLogql.value
    ? query.value
    : logqlIn(logqlOf(searchedWords.value, places.value ?? new Map()), environment.value),
);
/** Labels of streams can be compared behind the selector as well. */
const asSent = (p: Places): Places =>
  new Map([...p].map(([k, v]) => [k, v === 'stream' ? 'sent' : v]));
export const asksNumbers = (q: string): boolean => !/^\s*(\{|$)/.test(q);

export const search = (w: string): void =>
  setParams({ w: w || undefined, q: undefined, sel: undefined });
export const searchLogql = (q: string): void =>
  setParams({ q: q || undefined, w: undefined, sel: undefined });

/** Adds a condition, or takes away the one that is there. */
export function filterBy(field: string, value: string, not = false): void {
  const known = places.peek() ?? new Map(),
    word: Word = { not, field, op: '', any: [value] };
  if (field && matchesText(word, known, true)) word.exact = true;
  if (isLogql.peek()) {
    const stages = logqlOf([word], asSent(known)).slice('{}'.length);
    searchLogql(withoutComments(logqlText.peek(), 'logql') + stages);
    return;
  }
  const words = readWords(param('w')),
    same = (w: Word): boolean =>
      resolve(w.field, places.peek() ?? new Map()).name === field &&
      !w.op &&
      w.any.length === 1 &&
      w.any[0] === value,
    rest = words.filter((w) => !w.field || !same(w));
  search(
    writeWords(words.some((w) => w.field && same(w) && w.not === not) ? rest : [...rest, word]),
  );
}
/** Of the conditions, the one on this field. */
export const chosen = (field: string): string | undefined =>
  isLogql.value
    ? undefined
    : readWords(param('w')).find(
        (w) => !w.not && w.field && resolve(w.field, places.value ?? new Map()).name === field,
      )?.any[0];
