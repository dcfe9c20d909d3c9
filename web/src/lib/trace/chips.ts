// Filters as chips (`service=cart`, `duration>500ms`, `error`) and the same as TraceQL. Pure.
import { NEGATED } from '../filter_syntax.ts';

export const OPS = ['=', '!=', '=~', '!~', '>=', '<=', '>', '<'] as const;
export type Op = (typeof OPS)[number];
export interface Condition {
  /** `service`, an intrinsic such as `duration`, or an attribute; a leading dot marks attributes that are called like those. */
  key: string;
  op: Op;
  value: string;
}

type Kind = 'text' | 'duration' | 'word' | 'number';
const ALIASES: Record<string, string> = {
  service: 'resource.service.name',
  operation: 'name',
  host: 'resource.host.name',
  spans: 'trace:spanCount',
};
const INTRINSICS: Record<string, Kind> = {
  name: 'text',
  status: 'word',
  statusMessage: 'text',
  kind: 'word',
  duration: 'duration',
  traceDuration: 'duration',
  childCount: 'number',
  rootName: 'text',
  rootServiceName: 'text',
  'trace:spanCount': 'number',
};
/** What people type first; attributes come from the server. */
export const KNOWN_KEYS = [
  'service',
  ...Object.keys(INTRINSICS).filter((k) => k !== 'childCount' && !k.includes(':')),
  'spans',
  'host',
];
export const SCOPED = /^(span|resource|event|link|instrumentation)\./;
const DURATION = /^\d+(\.\d+)?(ns|us|µs|ms|s|m|h)$/;
const NUMBER = /^-?\d+(\.\d+)?(e[+-]\d\d?)?$/;
const kindOf = (key: string): Kind | null =>
  Object.hasOwn(INTRINSICS, key) ? INTRINSICS[key]! : null;

/** Whether a key names a property of every span instead of an attribute. */
export const isBuiltIn = (key: string): boolean => !!kindOf(key) || Object.hasOwn(ALIASES, key);

/** The key of a filter as TraceQL writes it. */
export function fieldOf(key: string): string {
  if (Object.hasOwn(ALIASES, key)) return ALIASES[key]!;
  if (kindOf(key) || key.startsWith('json(')) return key;
  const scope = SCOPED.exec(key)?.[0] ?? '.',
    name = key.replace(SCOPED, '').replace(/^\./, '');
  return scope + (/^(?!\d)[^\s"'`\\{}()=~!<>&|^,]+$/.test(name) ? name : JSON.stringify(name));
}
const quote = (v: string): string => JSON.stringify(v);

/** One condition as TraceQL. What looks like a number or a yes may have been sent as a text, so both are asked for. */
export function conditionText({ key, op, value }: Condition): string {
  const field = fieldOf(key),
    kind = kindOf(key) ?? kindOf(field),
    one = (v: string): string => `${field} ${op} ${v}`;
  if (op === '=~' || op === '!~') return one(quote(value));
  if (kind === 'text') return one(quote(value));
  if (kind === 'duration') return one(DURATION.test(value) ? value : quote(value));
  if (kind) return one(/^[\w-]+$/.test(value) ? value : quote(value));
  // `user.id=nil` finds spans without the attribute, and those that display it as nil.
  if (value === 'nil' && op === '!=') return one(value);
  const bare =
    NUMBER.test(value) || value === 'true' || value === 'false' || (value === 'nil' && op === '=');
  if (!bare)
    return one(op.length < 3 && DURATION.test(value) && /[<>]/.test(op) ? value : quote(value));
  if (field === ALIASES['service']) return one(quote(value));
  // A comparison with a value of another type is false, even for !=.
  if (op === '=' || op === '!=') return `(${one(value)} || ${one(quote(value))})`;
  return one(value);
}
export const traceqlOf = (list: readonly Condition[]): string =>
  list.length ? `{ ${list.map(conditionText).join(' && ')} }` : '';

const TOKEN =
  /\s*("(?:[^"\\]|\\.)*"|`[^`]*`|&&|\|\||=~|!~|!=|>=|<=|[=<>(){}|]|[^\s"`=<>!~(){}&|]+(?:"(?:[^"\\]|\\.)*")?)/gy;
function tokensOf(text: string): string[] | null {
  const out: string[] = [];
  TOKEN.lastIndex = 0;
  let at = 0;
  for (let m = TOKEN.exec(text); m; m = TOKEN.exec(text)) {
    out.push(m[1]!);
    at = TOKEN.lastIndex;
  }
  return text.slice(at).trim() ? null : out;
}

/** The key of a chip for a field as TraceQL writes it. */
export function keyOf(field: string): string {
  const alias = Object.entries(ALIASES).find(([, f]) => f === field);
  if (alias && alias[0] !== 'operation') return alias[0];
  if (kindOf(field)) return field;
  let name = field;
  const quoted = /^([a-z]*\.)(".*")$/.exec(field);
  try {
    if (quoted) name = quoted[1]! + (JSON.parse(quoted[2]!) as string);
  } catch {
    /* not ours: the comparison below tells */
  }
  const bare = name.replace(/^\./, '');
  return Object.hasOwn(ALIASES, bare) || kindOf(bare) || SCOPED.test(bare) !== SCOPED.test(name)
    ? name
    : bare;
}
function literalOf(token: string): string {
  try {
    return token.startsWith('"') ? (JSON.parse(token) as string) : token.replace(/^`|`$/g, '');
  } catch {
    return token;
  }
}

/** The chips that say the same as a query, or null when chips cannot say it. */
export function conditionsOf(query: string): Condition[] | null {
  const tokens = tokensOf(query);
  if (!tokens) return null;
  if (!tokens.length || tokens.join('') === '{}') return [];
  const out: Condition[] = [];
  for (let i = 1; i < tokens.length - 1;) {
    const pair = tokens[i] === '(',
      [field, op, value] = tokens.slice(i + Number(pair));
    if (!field || !OPS.includes(op as Op) || value === undefined) return null;
    out.push({ key: keyOf(field), op: op as Op, value: literalOf(value) });
    i += pair ? 9 : 3;
    if (i < tokens.length - 1 && tokens[i++] !== '&&') return null;
  }
  // The way back decides: what does not give the same tokens is more than these chips.
  return tokensOf(traceqlOf(out))?.join(' ') === tokens.join(' ') ? out : null;
}

/** What the condition excludes. */
export const turned = (c: Condition): Condition => ({ ...c, op: NEGATED[c.op] });
export const isError = (c: Condition): boolean =>
  c.key === 'status' && c.op === '=' && c.value === 'error';

/** 16 or 32 hex digits: the id of a trace. */
export const isTraceId = (text: string): boolean =>
  /^([0-9a-f]{16}|[0-9a-f]{32})$/i.test(text.trim());
