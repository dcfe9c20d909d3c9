// Syntax highlighting for LogQL and TraceQL. It accepts incomplete queries. Pure.

/** The CSS class of a token: function, keyword, string, number, label, comment, operator, or none. */
export type Style = 'fn' | 'kw' | 'st' | 'nu' | 'lb' | 'cm' | 'op' | '';
export type Language = 'logql' | 'traceql';

const SYNTAX = {
  logql: { comment: '#', name: '[\\p{L}_][\\p{L}\\p{N}_]*' },
  traceql: { comment: '//', name: '\\.?[\\p{L}_][\\p{L}\\p{N}_.:/-]*' },
};
const tokenRegex = ({ comment, name }: (typeof SYNTAX)[Language]): RegExp =>
  new RegExp(
    `("(?:[^"\\\\]|\\\\.?)*"?|\`[^\`]*\`?)|(${comment}.*)|(\\.?\\d[\\w.µ]*)|(${name})|(\\s+)|[^]`,
    'gu',
  );
const KEYWORDS = {
    logql:
      /^(by|without|and|or|unless|on|ignoring|group_left|group_right|bool|offset|json|logfmt|pattern|regexp|unpack|line_format|label_format|decolorize|drop|keep|unwrap)$/,
    traceql:
      /^(by|with|nil|true|false|error|ok|unset|unspecified|internal|server|client|producer|consumer)$/,
  },
  /** `sum by (a) (…)` calls a function, too. */
  CALLED = /^\s*(\(|(by|without)\s*\()/,
  MATCHER = /^\s*(=|[<>])/;

/** The texts of the tokens add up to the query. */
export function highlight(query: string, language: Language): { text: string; style: Style }[] {
  return [...query.matchAll(tokenRegex(SYNTAX[language]))].map((m) => {
    const [text, string, comment, number, name, space] = m,
      rest = name ? query.slice(m.index + text.length) : '';
    let style: Style = space ? '' : 'op';
    if (string) style = 'st';
    else if (comment) style = 'cm';
    else if (number) style = 'nu';
    else if (name && KEYWORDS[language].test(name) && !MATCHER.test(rest)) style = 'kw';
    else if (name) style = CALLED.test(rest) ? 'fn' : 'lb';
    return { text, style };
  });
}

/** A comment would swallow whatever is appended to the query. */
export const withoutComments = (query: string, language: Language): string =>
  highlight(query, language)
    .map((t) => (t.style === 'cm' ? '' : t.text))
    .join('');
