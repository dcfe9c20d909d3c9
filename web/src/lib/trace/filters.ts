// The filter syntax as conditions on spans. Pure.
import {
  alternativesOf,
  hasWildcard,
  operatorOf,
  valuesRegex,
  valueText,
  type Word,
} from '../filter_syntax.ts';
import { withoutComments } from '../highlight.ts';
import { conditionsOf, conditionText, isError, type Condition } from './chips.ts';

/** A span must satisfy one condition of each group. */
export type Groups = readonly (readonly Condition[])[];

/** Attributes with these values may be stored as numbers or booleans, which no regular expression matches. */
const TYPED = /^(-?\d+(\.\d+)?|true|false|nil)$/;

/** Metrics and logs append "name" to these two keys. Their other labels, such as `component`, are also span attributes. */
const spanKey = (field: string): string =>
  field === 'operation' ? 'name' : field.replace(/^(service|host)_?name$/, '$1');

/** With any other value, as in `status=502`, the name means an attribute. */
export const ENUMS = new Map([
  ['status', /^(error|ok|unset)$/],
  ['kind', /^(unspecified|internal|server|client|producer|consumer)$/],
]);

export function keyFor(field: string, value: string): string {
  if (field === 'level' && value === 'error') return 'status';
  return ENUMS.get(field)?.test(value) === false ? '.' + field : spanKey(field);
}

/** TraceQL has no units of size. */
function withoutSizeUnit(amount: string): string {
  const [, n, prefix = '', binary] = /^(.*\d)(?:([kKMGT])(i)?)?B$/.exec(amount) ?? [];
  return n
    ? String(Number(n) * (binary ? 1024 : 1000) ** ' KMGT'.indexOf(prefix.toUpperCase()))
    : amount;
}

function conditionsFor(w: Word): Condition[] {
  const matches = w.not ? '!~' : '=~',
    each = w.any.map((value): Condition => {
      if (!w.field)
        return /^errors?$/i.test(value)
          ? { key: 'status', op: operatorOf(w), value: 'error' }
          : { key: 'name', op: matches, value: valuesRegex([`*${value}*`.replace(/\*+/g, '*')]) };
      const key = keyFor(w.field, value);
      if (!w.op && hasWildcard(value)) return { key, op: matches, value: valuesRegex([value]) };
      return { key, op: operatorOf(w), value: /[<>]/.test(w.op) ? withoutSizeUnit(value) : value };
    }),
    mergeable = w.field && each.length > 1 && !ENUMS.has(w.field) && w.field !== 'level';
  return mergeable && !w.any.some((v) => TYPED.test(v))
    ? [{ key: each[0]!.key, op: matches, value: valuesRegex(w.any) }]
    : each;
}
export const groupsOf = (words: readonly Word[]): Groups =>
  alternativesOf(words).map((group) => group.flatMap(conditionsFor));

/** A condition as it would be typed. */
export const filterText = (c: Condition): string =>
  isError(c) ? 'error' : c.key + c.op + valueText(c.value);

export function traceqlOfGroups(groups: Groups): string {
  const texts = groups.map((g) =>
    g.length > 1 ? `(${g.map(conditionText).join(' || ')})` : conditionText(g[0]!),
  );
  return texts.length ? `{ ${[...new Set(texts)].join(' && ')} }` : '';
}

/** A search query with further conditions. They apply to the same span if the query is a single filter. */
export function withGroups(query: string, more: Groups): string {
  if (!more.length) return query;
  const q = withoutComments(query, 'traceql'),
    own = conditionsOf(q),
    single = /^\s*\{((?:"(?:[^"\\]|\\.)*"|`[^`]*`|[^{}"`])+)\}\s*$/.exec(q)?.[1]?.trim();
  if (own) return traceqlOfGroups([...own.map((c) => [c]), ...more]);
  const added = traceqlOfGroups(more);
  return single ? `{ (${single}) &&${added.slice(1)}` : `(${q}) && ${added}`;
}
