// The filter syntax of Logs, Traces and the search bar, parsed and printed. Pure.
//   error -debug level=error service:cart "exact phrase" took>500ms
import { escapeRegex } from './parse/promql.ts';

export interface Word {
  not: boolean;
  /** '' for free text. */
  field: string;
  op: '' | '<' | '<=' | '>' | '>=' | '=~';
  /** One of them must be there. */
  any: readonly string[];
  /** Written without a colon, as rows display fields and as the other pages write filters: `status=502`, `took>1s`. */
  bare?: boolean;
  /** Written `field:"value"`: compares the field, and matches text only in this very spelling. */
  exact?: boolean;
  /** Joined to the previous word by OR instead of AND. */
  or?: boolean;
}

export const AMOUNT = /^-?\d+(\.\d+)?((ns|us|µs|ms|s|m|h)|([kKMGT]i?)?B)?$/;
const FIELD =
    /^(\.?[\p{L}_][\p{L}\p{N}_.-]*)(:(?!\/\/|:)(?:[<>]=?)?|=~|!~|!=|≠|[<>]=?|=|\s+(?:=~|!~|!=|≠|[<>]=?|=)\s+)(?=\S)/u,
  SIGN = /^(=~|!~|!=|≠|[<>]=?|=)$/,
  /** A unit that is separated from its number, as in `took > 500 ms`. */
  UNIT = /^\s+(ns|us|µs|ms|s|m|h|([kKMGT]i?)?B)(?!\S)/,
  /** Opening quotes with those that close them. Documents and chats replace the plain ones. */
  QUOTES: Record<string, string> = { '"': '"', '“': '”"', '„': '“”"' },
  /** A dash that does not negate: a lone one, `--force`, a negative number and a file mode. */
  DASHED_TEXT = /^-($|[\s-]|\d+(\.\d+)?([nuµm]?[smh]|%)?[,;.)\]}]*(?!\S)|[r-][w-][xsS-][r-][w-])/,
  OPERATOR = /^(AND|OR|NOT)$/;

/** A quoted text or one up to the next space. */
function valueAt(text: string, at: number): { value: string; end: number; quoted: boolean } {
  const closing = QUOTES[text[at]!];
  if (closing) {
    let value = '',
      i = at + 1;
    for (; i < text.length && !closing.includes(text[i]!); i++) {
      if (text[i] === '\\' && (text[i + 1] === '"' || text[i + 1] === '\\')) i++;
      value += text[i];
    }
    return { value, end: i + 1, quoted: true };
  }
  let end = at;
  while (end < text.length && !/\s/.test(text[end]!)) end++;
  return { value: text.slice(at, end), end, quoted: false };
}

function isRegex(text: string): boolean {
  try {
    return !/\(\?[=!<]|\\\d/.test(text) && !!new RegExp(text.replace(/^\(\?\w+\)/, ''), 'u');
  } catch {
    return false;
  }
}

/** A field filter at `at`; null if the text only looks like one, as `List<String>` does. */
function fieldAt(text: string, at: number): { word: Word; end: number } | null {
  const [head, field, spaced] = FIELD.exec(text.slice(at)) ?? [];
  if (!head || !field || !spaced) return null;
  const sign = spaced.trim(),
    { value: written, end, quoted } = valueAt(text, at + head.length),
    op = (/~/.test(sign) ? '=~' : (/[<>]=?/.exec(sign)?.[0] ?? '')) as Word['op'],
    unit = (/[<>]/.test(op) && /\d$/.test(written) && UNIT.exec(text.slice(end))?.[0]) || '',
    value = written + unit.trim();
  if (op === '=~' ? !isRegex(value) : op && !AMOUNT.test(value)) return null;
  const word: Word = { not: /^[!≠]/.test(sign), field, op, any: [value] };
  if (sign[0] !== ':') word.bare = true;
  else if (quoted && !op) word.exact = true;
  return { word, end: end + unit.length };
}

function tokensOf(text: string): (Word | string)[] {
  const out: (Word | string)[] = [];
  for (let at = 0; at < text.length;) {
    if (/\s/.test(text[at]!)) {
      at++;
      continue;
    }
    const not = text[at] === '-' && !DASHED_TEXT.test(text.slice(at));
    if (not) at++;
    const named = fieldAt(text, at),
      { value, end, quoted } = valueAt(text, at);
    at = named?.end ?? end;
    if (named) out.push({ ...named.word, not: not !== named.word.not });
    else if (!quoted && !not && OPERATOR.test(value)) out.push(value);
    else if (value) out.push({ not, field: '', op: '', any: [value] });
  }
  return out;
}

/** OR binds tighter than AND. An operator that lacks an operand is searched as text. */
export function readWords(text: string): Word[] {
  const out: Word[] = [],
    tokens = tokensOf(text),
    lastWord = tokens.findLastIndex((t) => typeof t !== 'string');
  let or = false,
    not = false;
  tokens.forEach((token, i) => {
    if (typeof token === 'string' && i < lastWord && (token === 'NOT' || out.length)) {
      if (token === 'NOT') not = !not;
      else or = token === 'OR';
      return;
    }
    const w: Word =
        typeof token === 'string'
          ? { not, field: '', op: '', any: [token] }
          : { ...token, not: token.not !== not },
      before = out.at(-1),
      alike = (x: Word): boolean =>
        !x.not && !x.op && x.field === w.field && x.bare === w.bare && x.exact === w.exact;
    if (or && before && alike(before) && alike(w))
      out[out.length - 1] = { ...before, any: [...before.any, ...w.any] };
    else out.push(or ? { ...w, or } : w);
    or = not = false;
  });
  return out;
}

/** Runs of words that are joined by OR. */
export function alternativesOf(words: readonly Word[]): Word[][] {
  const out: Word[][] = [];
  for (const w of words)
    if (w.or && out.length) out.at(-1)!.push(w);
    else out.push([w]);
  return out;
}

/** In the value of a field, `*` matches any characters. */
export const hasWildcard = (value: string): boolean => value.includes('*');
/** Whether a filter compares with one fixed value. */
export const isLiteral = (w: Word): boolean =>
  !w.op && w.any.length === 1 && !hasWildcard(w.any[0]!);
/** The regular expression that matches any of these values. */
export const valuesRegex = (values: readonly string[]): string =>
  values.map((v) => v.split('*').map(escapeRegex).join('.*')).join('|');

/** The comparison that matches what the given one excludes. */
export const NEGATED = {
  '=': '!=',
  '!=': '=',
  '=~': '!~',
  '!~': '=~',
  '>': '<=',
  '<=': '>',
  '<': '>=',
  '>=': '<',
} as const;
export type Operator = keyof typeof NEGATED;
export const operatorOf = (w: { op?: Word['op']; not: boolean }): Operator =>
  w.not ? NEGATED[w.op || '='] : w.op || '=';

/** What stands between the field and its value. */
export const signOf = (w: Word): string => (w.bare || w.op === '=~' ? w.op || '=' : `:${w.op}`);

const inQuotes = (v: string): string => `"${v.replace(/[\\"]/g, '\\$&')}"`;
/** A value as it must be typed after an operator. */
export const valueText = (v: string): string => (/^[^\s"“„~][^\s"]*$/.test(v) ? v : inQuotes(v));

const wordText = (w: Word): string =>
  w.any
    .map((v) => {
      const plain =
        !w.exact &&
        /^[^\s"“„][^\s"]*$/.test(v) &&
        (w.field
          ? !!w.op || !/^([<>:~]|\/\/)/.test(v)
          : !/^-/.test(v) &&
            !(w.not && DASHED_TEXT.test('-' + v)) &&
            !OPERATOR.test(v) &&
            !SIGN.test(v) &&
            !fieldAt(v, 0));
      return (w.not ? '-' : '') + (w.field ? w.field + signOf(w) : '') + (plain ? v : inQuotes(v));
    })
    .join(' OR ');
export const writeWords = (words: readonly Word[]): string =>
  words.map((w, i) => (w.or && i ? 'OR ' : '') + wordText(w)).join(' ');

/** Whether a text that was typed into the simple search is a LogQL query. */
export const looksLikeLogql = (text: string): boolean =>
  /^\s*([a-z_]+[\w\s(),.]*\(\s*)?\{\s*(\}\s*(\[|[|!]|$)|\w+\s*(=~|!~|!=|=)\s*["`][\s\S]*\})/.test(
    text,
  );
