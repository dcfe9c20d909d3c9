// Words of the plain search become LogQL. Pure.
import {
  alternativesOf,
  hasWildcard,
  operatorOf,
  signOf,
  valuesRegex,
  type Word,
} from '../filter_syntax.ts';
import { aliasesOf as servedAliases } from '../entity.ts';
import { escapeRegex } from '../parse/promql.ts';

/** Where the value of a field comes from: labels of the stream, what was sent with a line, or its text, by the parsers for it. */
export type Place = 'stream' | 'sent' | 'json' | 'logfmt' | 'json | logfmt';
export type Places = ReadonlyMap<string, Place>;

/** The labels that name the host of a line, or else its scraped address. */
export const hostLabels = (): string[] => [...servedAliases('host'), 'instance'];

/** What people call labels that have other names. */
const ALIASES: Record<string, readonly string[]> = {
  level: ['detected_level'],
  severity: ['detected_level'],
  service: ['service_name'],
  get host() {
    return [...new Set(['host', ...hostLabels()])];
  },
  trace: ['trace_id', 'traceID', 'traceid'],
};

const quote = (s: string): string => JSON.stringify(s);
/** LogQL's names have neither dots nor dashes. */
export const plainName = (s: string): string => s.replace(/[^\w]/g, '_').replace(/^(?=\d)/, '_');
const aliasesOf = (field: string): readonly string[] | undefined =>
  Object.hasOwn(ALIASES, field.toLowerCase()) ? ALIASES[field.toLowerCase()] : undefined;

/** The stored name of a field, and where it is; one that no line is known to have may be anywhere. */
export function resolve(field: string, places: Places): { name: string; place: Place } {
  const known = [...(aliasesOf(field) ?? []), field, plainName(field)],
    name = known.find((n) => places.has(n) && n === plainName(n)),
    alias = aliasesOf(field)?.[0] ?? Object.values(ALIASES).find(([first]) => first === field)?.[0];
  if (name) return { name, place: places.get(name)! };
  if (!alias) return { name: plainName(field), place: 'json | logfmt' };
  return { name: alias, place: alias === 'service_name' ? 'stream' : 'sent' };
}
/** Senders have different names for a host: all labels that may tell it. */
export const labelsOf = (field: string, places: Places): string[] =>
  (aliasesOf(field) ?? [plainName(field)]).filter((n) =>
    /^(stream|sent)$/.test(places.get(n) ?? ''),
  );
/** A field of a text whose name stands for another one here: `level:error` asks for the level of the line. */
export const hidden = (name: string, places: Places): boolean =>
  resolve(name, places).name !== name;

/** Levels are stored in one spelling. */
const LEVELS: Record<string, string> = {
  warning: 'warn',
  err: 'error',
  severe: 'error',
  critical: 'fatal',
  crit: 'fatal',
  notice: 'info',
  information: 'info',
};
const levelWord = (v: string): string =>
  Object.hasOwn(LEVELS, v.toLowerCase()) ? LEVELS[v.toLowerCase()]! : v.toLowerCase();

function compared(name: string, w: Word): string {
  if (w.op) {
    const op = operatorOf(w);
    return w.op === '=~' ? name + op + quote(w.any[0]!) : `${name} ${op} ${w.any[0]}`;
  }
  const any = name === 'detected_level' ? w.any.map(levelWord) : w.any;
  if (any.length === 1 && !hasWildcard(any[0]!))
    return `${name}${w.not ? '!=' : '='}${quote(any[0]!)}`;
  return `${name}${w.not ? '!~' : '=~'}${quote(valuesRegex(any))}`;
}

/** In free text, `*` stands for any part of a word. */
const textRegex = (text: string): string =>
  /^\*+$/.test(text)
    ? escapeRegex(text)
    : text.split('*').filter(Boolean).map(escapeRegex).join('\\S*');
const OCTET = '(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)',
  SUBNET = new RegExp(`^${OCTET}\\.${OCTET}\\.${OCTET}\\.${OCTET}/(3[0-2]|[12]?\\d)$`);
/** With host bits, as in Cisco's 10.0.0.7/22, the number is more likely a port. */
function isSubnet(text: string): boolean {
  const parts = SUBNET.exec(text)?.slice(1).map(Number),
    address = parts?.slice(0, 4).reduce((sum, octet) => sum * 256 + octet);
  return !!parts && address! % 2 ** (32 - parts[4]!) === 0;
}
/** A quoted search loses the backslashes that the line may have. */
const looseRegex = (text: string): string =>
  textRegex(text).replace(/\\\\|"/g, (c) => (c === '"' ? '\\\\*"' : '\\\\+'));

/** Between a name and its value: rows display `a=b` for JSON's `"a": "b"` and for logfmt's `a="b"`. */
const ASSIGNS = '"?\\s*[:=]\\s*["“„]*',
  VALUE_ENDS = '(?:$|[\\s"“”\',;&)\\]}>]|[.:!?](?:\\s|$))';

/** Free text, as rows display it. Its first `=` may separate the name and the value of a JSON field. */
function displayedRegex(text: string): string {
  const at = text.indexOf('=');
  return at < 1
    ? looseRegex(text)
    : looseRegex(text.slice(0, at)) + ASSIGNS + looseRegex(text.slice(at + 1));
}
/** A field filter as the text that it may have been copied from. */
function pairRegex(w: Word): string {
  if (w.exact) return `\\b${escapeRegex(w.field)}:"(?:${valuesRegex(w.any)})"`;
  const sign = signOf(w),
    between = /^[:=]/.test(sign) ? ASSIGNS + escapeRegex(sign.slice(1)) : `\\s*${sign}\\s*`,
    value = (v: string): string =>
      looseRegex(v).replace(/^(?=.)/, v[0] === '*' ? '\\S*' : '') +
      (v.endsWith('*') ? '' : VALUE_ENDS);
  return `(?:^|[^\\w.])${escapeRegex(w.field)}${between}${w.op ? '"?' : ''}(?:${w.any.map(value).join('|')})`;
}
/** Belfry's `__any__` tests the message, the attributes and the label values of a line. */
const anywhere = (regex: string, not: boolean): string =>
  `__any__${not ? '!~' : '=~'}${quote(`(?is).*${regex}.*`)}`;
const textAnywhere = (w: Word): string => {
  const all = w.any.map(displayedRegex).join('|');
  return anywhere(w.any.length > 1 ? `(${all})` : all, w.not);
};

export const isKnown = (field: string, places: Places): boolean => {
  const { name, place } = resolve(field, places);
  return places.has(name) || place !== 'json | logfmt';
};

/**
 * Whether a field filter also matches its literal text, as `db:5432` or `status=502` in a message. `level:error` and
 * `service:cart` do not, so they keep using the index.
 */
export function matchesText(w: Word, places: Places, everywhere: boolean): boolean {
  if (w.exact && (!everywhere || w.not || w.op)) return false;
  if (!isKnown(w.field, places)) return !w.op || (everywhere && !w.not);
  const { name, place } = resolve(w.field, places);
  return everywhere && !w.not && (!!w.bare || (place !== 'stream' && name !== 'detected_level'));
}

/**
 * Text matches in any case. With `everywhere` it is also searched in attributes and label values, which needs a full
 * scan; without, it is searched in the message through the index.
 */
export function logqlOf(words: readonly Word[], places: Places, everywhere = false): string {
  const streams: string[] = [],
    texts: string[] = [],
    sent: string[] = [],
    read: string[] = [],
    parsers = new Set<string>();
  const lineFilter = (w: Word): string =>
    !w.field && w.any.every(isSubnet)
      ? `${w.not ? '!=' : '|='} ${w.any.map((subnet) => `ip(${quote(subnet)})`).join(' or ')}`
      : `${w.not ? '!~' : '|~'} ${quote('(?i)' + w.any.map(textRegex).join('|'))}`;
  const condition = (w: Word): string => {
    if (!w.field) return textAnywhere(w);
    const labels = labelsOf(w.field, places),
      names = labels.length > 1 ? labels : [resolve(w.field, places).name];
    // The text comes first: a comparison with a value that is not a number marks the line as failed.
    return [
      ...(matchesText(w, places, everywhere) ? [anywhere(pairRegex(w), w.not)] : []),
      ...names.map((n) => compared(n, w)),
    ].join(w.not ? ' and ' : ' or ');
  };
  for (const group of alternativesOf(words)) {
    const w = group[0]!,
      alone = group.length === 1,
      where = group.filter((x) => x.field).map((x) => resolve(x.field, places).place),
      parsed = where.filter((p) => p !== 'stream' && p !== 'sent');
    if (alone && !w.field && (!everywhere || w.any.every(isSubnet))) {
      texts.push(lineFilter(w));
      continue;
    }
    const asText = !!w.field && matchesText(w, places, everywhere);
    if (alone && asText && !everywhere && !w.not && w.any.every(Boolean)) texts.push(lineFilter(w));
    for (const p of parsed.flatMap((x) => x.split(' | '))) parsers.add(p);
    const selects =
      alone &&
      where[0] === 'stream' &&
      !asText &&
      (!w.op || w.op === '=~') &&
      labelsOf(w.field, places).length < 2;
    (selects ? streams : parsed.length ? read : sent).push(group.map(condition).join(' or '));
  }
  // LogQL keeps a line whose value is not a number, such as took=n/a, and marks it with an error.
  const compares = words.some((w) => w.op && w.op !== '=~'),
    parsing = [...parsers].sort(),
    stages = compares
      ? [...parsing, ...(parsing.length ? [DROP_ERRORS] : []), ...sent, ...read, '__error__=""']
      : [...sent, ...parsing, ...read];
  return [`{${streams.join(', ')}}`, ...texts, ...stages.map((s) => '| ' + s)].join(' ');
}

/** How a search was parsed, for an empty result. */
export const describeWords = (
  words: readonly Word[],
  places: Places,
  everywhere: boolean,
): string =>
  words
    .map((w, i) => {
      const values = w.any.map((v) => `“${v}”`).join(' or '),
        field = `field ${w.field} ${w.op || '='} ${values}`,
        what = !w.field
          ? `text ${values}`
          : matchesText(w, places, everywhere)
            ? `${field} (also as text)`
            : field;
      return `${i ? (w.or ? ' or ' : ', and ') : ''}${w.not ? 'not ' : ''}${what}`;
    })
    .join('');

/** The log query inside the first range aggregation of a metric query; '' if there is none. */
export function lineQueryOf(query: string): string {
  let out = '',
    depth = 0;
  for (const [token] of query.matchAll(
    /"(?:[^"\\]|\\.)*"|`[^`]*`|\[[^\]"]*\](?:\s*offset\s+\w+)?|[\s\S]/g,
  )) {
    if (!out && token !== '{') continue;
    if (token === '(') depth++;
    else if (token === ')' && --depth < 0) break;
    if (token[0] !== '[') out += token;
  }
  return out.replace(/\|\s*unwrap\s+\w+(\s*\(\s*\w+\s*\))?\s*/, '').trim();
}

const DROP_ERRORS = 'drop __error__, __error_details__';
const READS = /\|\s*(json|logfmt|regexp|pattern|unpack)\b/;
/** How many lines a query finds in a window. One that a parser cannot read counts as well; LogQL would refuse to count. */
export const countOver = (query: string, window: string): string =>
  `count_over_time(${query}${READS.test(query) ? ` | ${DROP_ERRORS}` : ''} [${window}])`;

/** What to mark in the lines that a query finds. */
export function markedTexts(query: string): string[] {
  const out: string[] = [];
  for (const m of query.matchAll(/\|(=|~| __any__=~)\s*("(?:[^"\\]|\\.)*"|`[^`]*`)/g)) {
    let text = m[2]!.slice(1, -1);
    if (m[2]![0] === '"')
      try {
        text = JSON.parse(m[2]!) as string;
      } catch {
        continue;
      }
    const regex = /^\(\?i\)(.*)$|^\(\?is\)\.\*\((.*)\)\.\*$|^\(\?is\)\.\*(.*)\.\*$/s.exec(text);
    if (m[1] === '=') out.push(text);
    else if (regex && !text.includes(ASSIGNS) && !text.includes(':"(?:'))
      out.push(
        ...(regex[1] ?? regex[2] ?? regex[3]!)
          .split(/(?<!\\)\||\\S\*/)
          .map((t) => t.replace(/\\(.)/g, '$1')),
      );
  }
  return out.filter(Boolean);
}
