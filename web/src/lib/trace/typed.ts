// Parses the filters that are typed on Traces, using the attribute names that spans have. Pure.
import { readWords, signOf, valuesRegex, type Word } from '../filter_syntax.ts';
import { escapeRegex } from '../parse/promql.ts';
import { fieldOf, isBuiltIn, SCOPED } from './chips.ts';
import { ENUMS, groupsOf, keyFor, type Groups } from './filters.ts';

/** `key:value` is a filter only if such an attribute exists, because span names contain colons, too. */
const isAmbiguous = (w: Word): boolean =>
  !!w.field &&
  !w.bare &&
  !w.op &&
  !w.exact &&
  !isBuiltIn(keyFor(w.field, w.any[0]!)) &&
  !ENUMS.has(w.field);

/**
 * The alternatives that a filter may mean. A span displays `name=bob` or `span.type=web` for attributes with these very names,
 * and displays the attributes of events and links without a scope.
 */
function meaningsOf(w: Word, attributes: readonly string[], scoped: readonly string[]): Word[] {
  const { field } = w,
    value = w.any[0]!,
    builtIn = isBuiltIn(keyFor(field, value)),
    meant = builtIn
      ? !/duration$/i.test(field) || /\d[nuµm]?[smh]$/.test(value)
      : /^(event|link)\./.test(field)
        ? scoped.includes(field)
        : attributes.includes(field.replace(SCOPED, '')),
    more = scoped.filter((k) => k.replace(SCOPED, '') === field).map((k) => ({ ...w, field: k }));
  if ((builtIn || SCOPED.test(field)) && attributes.includes(field))
    more.push({ ...w, field: '.' + field });
  // A map or an array is displayed as JSON.
  if (!w.op && !w.not && !builtIn)
    for (const k of attributes) {
      const json = { ...w, field: `json(${fieldOf('.' + k)})` };
      if (k === field && /^[[{]/.test(value)) more.push(json);
      else if (!meant && field.startsWith(k + '.')) {
        const path = valuesRegex([field.slice(k.length + 1)]).replaceAll('\\.', '(\\.|":\\{.*")');
        more.push({ ...json, op: '=~', any: [`.*"${path}":"?(${valuesRegex(w.any)})"?[,}].*`] });
      }
    }
  // Span names contain such text, too, as in `SELECT * FROM t WHERE a=1`.
  if (w.bare && !w.op && !w.not && !builtIn && !meant && !more.length && attributes.length)
    return [w, { ...w, field: '', any: w.any.map((v) => `${field}=${v}`), or: true }];
  // A negation keeps one meaning, because every span fails to match some of them.
  const all = meant || !more.length ? [w, ...more] : more;
  return w.not ? all.slice(0, 1) : all.map((x, i) => (i ? { ...x, or: true } : x));
}

/** As `readWords`, but `names` may contain any characters, as in `items[0]=a` or `order id=7`. */
function readWithNames(text: string, names: readonly string[]): Word[] {
  const odd = names.filter((k) => /[^\w.-]/.test(k) && text.includes(k));
  if (!odd.length) return readWords(text);
  const name = RegExp(
    `"(?:[^"\\\\]|\\\\.)*"|(?<=(?:^|\\s)-?)(${odd.map(escapeRegex).join('|')})(?=!?=|!~|[<>])`,
    'g',
  );
  return readWords(text.replace(name, (all, k?: string) => (k ? `__${odd.indexOf(k)}` : all))).map(
    (w) => ({ ...w, field: w.field.replace(/^__(\d+)$/, (all, i: string) => odd[+i] ?? all) }),
  );
}

/**
 * Consecutive words of free text are one part of a span name, or the whole name of one of the `services`.
 * `scoped`: names such as `event.exception.type`.
 */
export function readFilters(
  text: string,
  attributes: readonly string[] = [],
  scoped: readonly string[] = [],
  services: readonly string[] = [],
): Groups {
  const out: Word[] = [],
    isPhrase = (w?: Word): w is Word =>
      !!w && !w.field && !w.not && !w.or && w.any.length === 1 && !/^errors?$/i.test(w.any[0]!);
  for (let w of readWithNames(text, [...attributes, ...scoped.map((k) => k.replace(SCOPED, ''))])) {
    // Attribute names may have characters that the syntax leaves to free text, as in app.kubernetes.io/name=cart.
    const [, field, not, value] = (!w.field && /^([\w@][\w@./-]*)(!?)=(.+)$/.exec(w.any[0]!)) || [];
    if (field && w.any.length === 1) w = { ...w, field, not: w.not !== !!not, any: [value!] };
    else if (isAmbiguous(w) && !attributes.includes(w.field.replace(/^(span|resource)?\./, ''))) {
      const head = w.field + signOf(w);
      w = { ...w, field: '', any: w.any.map((v) => head + v) };
    }
    const before = out.at(-1);
    if (isPhrase(before) && isPhrase(w)) before.any = [`${before.any[0]} ${w.any[0]}`];
    else out.push(...(w.field ? meaningsOf(w, attributes, scoped) : [w]));
  }
  return groupsOf(
    out.flatMap((w) =>
      !w.field && !w.not && w.any.some((v) => services.includes(v))
        ? [w, { ...w, field: 'service', or: true }]
        : [w],
    ),
  );
}
