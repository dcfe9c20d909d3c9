// What can follow at the cursor in a LogQL or TraceQL query. Pure; the caller fetches names and values.
import type { Language } from './highlight.ts';
import { escapeRegex } from './parse/promql.ts';

export interface Completion {
  /** The offset of the partial word that a choice replaces. */
  from: number;
  /** Keywords and functions. */
  words: readonly string[];
  /** Names from the data are offered as well: `labels` or `fields` in LogQL, an attribute scope or `any` in TraceQL. */
  names?: string;
  /** The cursor is inside the quoted value of this name. */
  valuesOf?: string;
}

export interface Completer {
  language: Language;
  at: (before: string) => Completion | null;
  /** The names or values that a completion asks for. */
  load: (c: Completion, signal: AbortSignal) => Promise<readonly string[]>;
}

const list = (text: string): string[] => text.split(',').map((w) => w.trimStart()),
  STRINGS = /"(?:[^"\\]|\\.)*"|`[^`]*`/g,
  LOGQL_STAGES = list(
    'json,logfmt,pattern ",regexp ",unpack,line_format ",label_format ,decolorize,drop ,keep ,unwrap ',
  ),
  LOGQL_FUNCTIONS = list(
    'count_over_time(,rate(,bytes_over_time(,bytes_rate(,absent_over_time(,avg_over_time(,sum_over_time(,min_over_time(,max_over_time(,quantile_over_time(,first_over_time(,last_over_time(,sum by (,sum(,avg(,min(,max(,count(,topk(,bottomk(,by (,without (',
  ),
  TRACEQL_INTRINSICS = list(
    'name,status,statusMessage,kind,duration,traceDuration,rootName,rootServiceName,resource.service.name',
  ),
  TRACEQL_STAGES = list(
    'rate(),count_over_time(),quantile_over_time(,histogram_over_time(,avg_over_time(,min_over_time(,max_over_time(,sum_over_time(,count(),avg(,min(,max(,sum(,by(,select(',
  ),
  TRACEQL_ENUMS: Record<string, string[]> = {
    status: list('error,ok,unset'),
    kind: list('server,client,producer,consumer,internal'),
  };

/** The text before the cursor with its strings blanked, and the word or open string at its end. */
function contextOf(before: string): { head: string; from: number; quoted: boolean } {
  const blanked = before.replace(STRINGS, (s) => "'".repeat(s.length)),
    quote = blanked.search(/["`]/),
    from = quote >= 0 ? quote + 1 : blanked.search(/[\w.]*$/);
  return { head: blanked.slice(0, quote >= 0 ? quote : from), from, quoted: quote >= 0 };
}
const inBraces = (head: string): boolean => head.lastIndexOf('{') > head.lastIndexOf('}'),
  comparedName = (head: string): string | undefined =>
    /([\w.]+)\s*(?:=~|!~|!=|=)\s*$/.exec(head)?.[1];

export function completeLogql(before: string): Completion | null {
  const { head, from, quoted } = contextOf(before);
  if (quoted) {
    // After `| json`, != begins a line filter.
    const name = comparedName(head);
    return name && !LOGQL_STAGES.includes(name) ? { from, words: [], valuesOf: name } : null;
  }
  if (inBraces(head)) return /[{,]\s*$/.test(head) ? { from, words: [], names: 'labels' } : null;
  if (/\|\s*$/.test(head)) return { from, words: LOGQL_STAGES, names: 'fields' };
  if (/\b(by|without)\s*\([^)]*$|\b(unwrap|drop|keep|and|or)\s+$/.test(head))
    return { from, words: [], names: 'fields' };
  return /(^|[()/*+,-])\s*$/.test(head) && from < before.length
    ? { from, words: LOGQL_FUNCTIONS }
    : null;
}

export function completeTraceql(before: string): Completion | null {
  const { head, from, quoted } = contextOf(before),
    name = comparedName(head);
  if (quoted) return name ? { from, words: [], valuesOf: name } : null;
  if (name)
    return Object.hasOwn(TRACEQL_ENUMS, name) ? { from, words: TRACEQL_ENUMS[name]! } : null;
  if (inBraces(head) ? /(\{|&&|\|\||\()\s*$/.test(head) : /\w\s*\(([^()]*,)?\s*$/.test(head))
    return {
      from,
      words: TRACEQL_INTRINSICS,
      names: /^(span|resource|event|link)\./.exec(before.slice(from))?.[1] ?? 'any',
    };
  return !inBraces(head) &&
    /(\||\))\s*$/.test(head) &&
    (from < before.length || /\|\s*$/.test(head))
    ? { from, words: TRACEQL_STAGES }
    : null;
}

/** The choices that contain the typed text; those that begin with it come first. */
export function matching(choices: readonly string[], typed: string): string[] {
  const wanted = typed.toLowerCase(),
    at = (c: string): number => c.toLowerCase().indexOf(wanted);
  return [...new Set(choices)]
    .filter((c) => at(c) >= 0)
    .sort((a, b) => Number(at(a) > 0) - Number(at(b) > 0));
}

/** A value and its closing quote. `head` is the query up to and including the opening quote. */
export function quotedValue(head: string, value: string): string {
  const text = /~\s*.$/.test(head) ? escapeRegex(value) : value;
  return head.endsWith('`') ? text + '`' : JSON.stringify(text).slice(1);
}
