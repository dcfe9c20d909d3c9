// PxL for the editor: tokens for highlighting, and completion. Pure.
import type { PxlSchema as Schema } from '../../api/types.ts';

export type { Schema };

export interface Token {
  kind: 'comment' | 'string' | 'number' | 'keyword' | 'function';
  from: number;
  to: number;
}
export interface Suggestion {
  label: string;
  detail?: string;
  info?: string;
}

const KEYWORDS = ['import', 'from', 'def', 'return', 'and', 'or', 'not', 'True', 'False', 'None'];
const METHODS = ['agg', 'append', 'ctx', 'drop', 'groupby', 'head', 'merge', 'sort', 'stream'];
const CONTEXT_KEYS = ['service', 'pod', 'namespace', 'node', 'container', 'cmdline', 'pid'];
/** By module, the members that the schema does not list. */
const MEMBERS: Record<string, string> = {
  px:
    'DataFrame display debug export equals_any script_reference otel plugin now milliseconds seconds minutes hours days ' +
    'parse_duration parse_time Bytes DurationNanos Percent Service Pod Namespace Node',
  pxviews:
    'http_outcomes http_graph inbound_http_summary container_process_summary pod_resource_stats ' +
    'pod_network_summary connection_throughput_stats processes stacktraces one_side peer_totals',
  pxtrace: 'UpsertTracepoint DeleteTracepoint TraceProgram kprobe',
  'px.otel': 'Data Endpoint metric trace',
  'px.otel.metric': 'Gauge Summary',
  'px.otel.trace': 'Span',
  'px.plugin': 'start_time end_time',
};
const TOKEN =
  /(#.*)|(r?(?:'''[\s\S]*?(?:'''|$)|"""[\s\S]*?(?:"""|$)|'(?:\\.|[^'\\\n])*'?|"(?:\\.|[^"\\\n])*"?))|(\d[\w.]*)|[A-Za-z_]\w*/g;

export function tokenize(text: string): Token[] {
  const tokens: Token[] = [];
  for (const m of text.matchAll(TOKEN)) {
    const from = m.index,
      to = from + m[0].length,
      word = KEYWORDS.includes(m[0]) ? 'keyword' : text[to] === '(' ? 'function' : null,
      kind = m[1] ? 'comment' : m[2] ? 'string' : m[3] ? 'number' : word;
    if (kind) tokens.push({ kind, from, to });
  }
  return tokens;
}

const plain = (labels: Iterable<string>, detail?: string): Suggestion[] =>
  [...labels].map((label) => ({ label, detail }));
const captures = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map((m) => m[1]!);

/** The columns of the tables that the script names, and those that it assigns or aggregates. */
function columnsIn(script: string, schema: Schema): Suggestion[] {
  const quoted = new Set(captures(script, /['"]([\w.]+)['"]/g));
  return [
    ...schema.tables
      .filter((t) => quoted.has(t.name))
      .flatMap((t) =>
        t.columns.map((c) => ({ label: c.name, detail: c.type, info: c.description })),
      ),
    ...plain(captures(script, /\.(\w+) *=(?!=)/g), 'column'),
    ...plain(captures(script, /(\w+) *= *\(['"]/g), 'column'),
    ...plain(captures(script, /\[['"](\w+)['"]\] *=(?!=)/g), 'column'),
  ];
}

function inString(before: string, script: string, schema: Schema): Suggestion[] {
  if (/(DataFrame\(|\btable *=)\s*$/.test(before))
    return schema.tables.map((t) => ({ label: t.name, info: t.description }));
  if (/([=!]=|(_time|how) *=|display\(\w+,)\s*$/.test(before)) return [];
  return /\.ctx\[$/.test(before) ? plain(CONTEXT_KEYS) : columnsIn(script, schema);
}

function inCode(before: string, script: string, schema: Schema): Suggestion[] {
  const module = /\b(px(?:views|trace)?(?:\.\w+)*)\.$/.exec(before)?.[1] ?? '',
    members = plain(MEMBERS[module]?.split(' ') ?? []);
  if (module === 'px')
    return [
      ...schema.functions.map((f) => ({
        label: f.name,
        detail: f.kind,
        info: [f.description, ...f.signatures].join('\n'),
      })),
      ...members,
    ];
  if (module) return members;
  if (before.endsWith('.')) return [...columnsIn(script, schema), ...plain(METHODS, 'method')];
  if (/DataFrame\(([^()]|\([^()]*\))*,\s*$/.test(before))
    return plain(['start_time=', 'end_time=', 'select=']);
  return plain([...KEYWORDS, 'px', ...captures(script, /^ *(?:def +)?(\w+) *[=(]/gm)]);
}

/** What can replace the text between `from` and the cursor. Null in a comment or a number. */
export function complete(
  script: string,
  cursor: number,
  schema: Schema,
): { from: number; options: Suggestion[] } | null {
  const before = script.slice(0, cursor),
    last = tokenize(before).at(-1),
    open = last?.to === cursor ? last : undefined;
  if (open?.kind === 'comment' || open?.kind === 'number') return null;
  let from = cursor - /\w*$/.exec(before.slice(-200))![0].length,
    options: Suggestion[];
  if (open?.kind === 'string') {
    if (!/^['"][\w.]*$/.test(before.slice(open.from))) return null;
    from = open.from + 1;
    options = inString(before.slice(0, open.from), script, schema);
  } else options = inCode(before.slice(0, from), script, schema);
  // Enter after a complete name must add a line.
  const longer = options.filter((o) => o.label.startsWith(before.slice(from)));
  if (longer.length && longer.every((o) => o.label.length === cursor - from)) return null;
  const seen = new Set<string>();
  return { from, options: options.filter((o) => !seen.has(o.label) && seen.add(o.label)) };
}

/** The offset of a line and a column, both counted from 1, limited to the text. */
export function offsetOf(text: string, line: number, column: number): number {
  const lines = text.split('\n'),
    index = Math.max(0, Math.min(lines.length, line) - 1),
    start = lines.slice(0, index).reduce((sum, l) => sum + l.length + 1, 0);
  return start + Math.max(0, Math.min(lines[index]!.length, column - 1));
}
