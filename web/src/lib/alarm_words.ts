// Alarms in words and rows: states, severities, groups, conditions. Pure.
import type { Alarm, AlarmState, Counts, Names, Part, Seg, Severity } from './alarm_types.ts';
import { displayName } from './entity.ts';
import type { Stretch } from './samples.ts';
import { tellingLabels } from './series.ts';
import { lasted } from './timespec.ts';
import { plural, unitFromName, unitFromWord, type Unit } from './units.ts';

export type Short = 'ok' | 'alarm' | 'undet';
export const STATES: readonly AlarmState[] = ['ALARM', 'UNDETERMINED', 'OK'];
export const shortOf = (s: AlarmState | null | undefined): Short =>
  s === 'ALARM' ? 'alarm' : s === 'OK' ? 'ok' : 'undet';
/** How an alarm is displayed. Pending is not a stored state: the API reports such an alarm as OK. */
export const lookOf = (a: Pick<Alarm, 'state' | 'pending'>): Short | 'pending' =>
  a.pending ? 'pending' : shortOf(a.state);
export const stateWord = (a: Pick<Alarm, 'state' | 'pending'>): string =>
  a.pending ? 'PENDING' : WORD[a.state];
export const WORD: Record<AlarmState, string> = {
  ALARM: 'FIRING',
  UNDETERMINED: 'NO DATA',
  OK: 'OK',
};
export const SEVERITIES: readonly Severity[] = ['LOW', 'MEDIUM', 'HIGH', 'CRITICAL'];
export const severityWord = (s: string): string => s.charAt(0) + s.slice(1).toLowerCase();
export const severityLevel = (s: string): number => SEVERITIES.indexOf(s as Severity) + 1;

export const segsOf = (list: readonly Seg[] | undefined): Stretch[] =>
  (list ?? []).map(([fromMs, toMs, s, why]) => ({
    fromMs,
    toMs,
    state: shortOf(s),
    why: why || WORD[s],
  }));

const WORST_FIRST = ['alarm', 'undet', 'ok'] as const;
/** Several alarms as one strip: at each moment the state of the worst of them. */
export function worstOf(strips: readonly (readonly Stretch[])[]): Stretch[] {
  const edges = strips
    .flat()
    .flatMap((s) => [
      { atMs: s.fromMs, by: 1, s },
      { atMs: s.toMs, by: -1, s },
    ])
    .sort((a, b) => a.atMs - b.atMs);
  // How many alarms are in each state at this moment, and why the newest of them is.
  const open = { alarm: 0, undet: 0, ok: 0, none: 0 },
    why = { alarm: '', undet: '', ok: '', none: '' },
    out: Stretch[] = [];
  edges.forEach(({ atMs, by, s }, i) => {
    open[s.state] += by;
    if (by > 0) why[s.state] = s.why;
    const toMs = edges[i + 1]?.atMs ?? atMs,
      state = WORST_FIRST.find((w) => open[w] > 0),
      last = out.at(-1);
    if (!state || toMs <= atMs) return;
    if (last?.toMs === atMs && last.state === state) last.toMs = toMs;
    else out.push({ fromMs: atMs, toMs, state, why: why[state] });
  });
  return out;
}

/** The first listed delivery to each receiver, sent or pending, of the state that began at `sinceMs`. */
export const toldOfState = <T extends { at_ms: number; status: string; method: string }>(
  notified: readonly T[],
  sinceMs: number,
): T[] =>
  notified
    .filter((n) => n.at_ms >= sinceMs && (n.status === 'sent' || n.status === 'pending'))
    .filter((n, i, all) => all.findIndex((other) => other.method === n.method) === i);

/** What an alarm is for: its labels as `key=value`; `first` are those that tell it from its siblings, and are not cut. */
export const forText = (labels: Names, first: readonly string[] = []): string =>
  Object.entries(labels)
    .filter(([k]) => k !== '__name__' && k !== 'alertname')
    .sort(([a], [b]) => Number(first.includes(b)) - Number(first.includes(a)) || (a < b ? -1 : 1))
    .map(([k, v]) => `${k}=${v}`)
    .join(', ');
/** The entity, and the labels that it does not already show. */
export function whereText({ entity: e, labels }: Alarm, first?: readonly string[]): string {
  if (!e) return forText(labels, first);
  const rest = Object.entries(labels).filter(
    ([, v]) => ![e.name, e.namespace, e.environment].includes(v),
  );
  return [displayName(e), forText(Object.fromEntries(rest), first)].filter(Boolean).join(', ');
}
export const causeText = ({ covered_by: c }: Alarm): string =>
  c ? `Covered by “${c.name}”${c.entity ? ` on ${displayName(c.entity)}` : ''}` : '';
/** A built-in alarm has the unit "none" if its summary states the value. */
export const unitWord = (a: Alarm): string | undefined => a.unit ?? a.annotations.unit;
export const unitOfAlarm = (a: Pick<Alarm, 'unit'>, metric: string): Unit =>
  unitFromWord(a.unit ?? undefined) ?? (metric ? unitFromName(metric) : 'count');

/** By the name of alarms: the labels in which those of one name differ. */
export function tellingOf(alarms: readonly Alarm[]): Map<string, string[]> {
  const groups = new Map<string, Names[]>();
  for (const a of alarms) {
    const g = groups.get(a.name);
    if (g) g.push(a.labels);
    else groups.set(a.name, [a.labels]);
  }
  return new Map(
    [...groups].map(([name, all]) => [name, all.length > 1 ? tellingLabels(all).differ : []]),
  );
}

const SOURCES: Record<string, string> = {
  query: 'Indicators and queries',
  threshold: 'Monasca expressions',
  rule: 'Rule files',
  outside: 'External alerts',
};
export type GroupBy = 'state' | 'entity' | 'name' | 'severity' | 'source' | 'none';
export const GROUPS: readonly (readonly [GroupBy, string])[] = [
  ['state', 'state'],
  ['entity', 'entity'],
  ['name', 'definition'],
  ['severity', 'severity'],
  ['source', 'source'],
  ['none', 'none'],
];
export type ListRow =
  { head: string; n: number | null; state?: AlarmState } | { alarm: Alarm; at: number };

/** Rows of the list with their heads. Without grouping by state the order is: unhealthy groups first. `counts` tell how many there are beyond the loaded ones. */
export function listRows(alarms: readonly Alarm[], by: GroupBy, counts: Counts | null): ListRow[] {
  if (by === 'none') return alarms.map((alarm, at) => ({ alarm, at }));
  const groups = new Map<string, Alarm[]>();
  const key = (a: Alarm): string =>
    by === 'state'
      ? a.pending
        ? 'PENDING'
        : a.state
      : by === 'entity'
        ? a.entity
          ? displayName(a.entity)
          : 'No entity'
        : by === 'name'
          ? a.name
          : by === 'severity'
            ? a.severity
            : (SOURCES[a.source] ?? a.source);
  for (const a of alarms) {
    const k = key(a);
    const g = groups.get(k);
    if (g) g.push(a);
    else groups.set(k, [a]);
  }
  const rank = (a: Alarm): number => STATES.indexOf(a.state) - (a.pending ? 0.5 : 0),
    worst = (g: Alarm[]): number => Math.min(...g.map(rank));
  const order = [...groups].sort(([ka, a], [kb, b]) =>
    by === 'severity'
      ? severityLevel(kb) - severityLevel(ka)
      : worst(a) - worst(b) || (by === 'state' ? 0 : ka < kb ? -1 : 1),
  );
  let at = 0;
  return order.flatMap(([k, g]): ListRow[] => [
    {
      head: by === 'state' ? (WORD[k as AlarmState] ?? k) : by === 'severity' ? severityWord(k) : k,
      n:
        by === 'state' && counts && k !== 'PENDING'
          ? counts[k as AlarmState] - (k === 'OK' ? (groups.get('PENDING')?.length ?? 0) : 0)
          : g.length,
      ...(by === 'state' ? { state: g[0]!.state } : {}),
    },
    ...[...g].sort((a, b) => rank(a) - rank(b)).map((alarm) => ({ alarm, at: at++ })),
  ]);
}

export const FUNCTIONS: readonly (readonly [string, string])[] = [
  ['max', 'maximum'],
  ['min', 'minimum'],
  ['avg', 'average'],
  ['sum', 'sum'],
  ['count', 'sample count'],
  ['last', 'last value'],
];
export const OPS: readonly (readonly [string, string])[] = [
  ['>', 'above'],
  ['>=', 'at or above'],
  ['<', 'below'],
  ['<=', 'at or below'],
];
const OP_OF: Record<string, string> = { GT: '>', GTE: '>=', LT: '<', LTE: '<=' };
export const opOf = (op: string): string => OP_OF[op.toUpperCase()] ?? op;
export const functionWord = (f: string): string =>
  FUNCTIONS.find(([k]) => k === f.toLowerCase())?.[1] ?? f;
export const opWord = (op: string): string => OPS.find(([k]) => k === opOf(op))?.[1] ?? op;

/** A threshold as the language writes it: digits, no exponent. */
export function plainNumber(v: number): string {
  if (!Number.isFinite(v)) return '0';
  const s = String(v);
  return /e/i.test(s)
    ? v
        .toFixed(Math.min(16, Math.abs(v) < 1 ? 16 : 0))
        .replace(/(\.\d*?)0+$/, '$1')
        .replace(/\.$/, '')
    : s;
}
/** Conditions in words to Monasca's language. */
export const partText = (p: Part): string => {
  const dims = Object.entries(p.dimensions)
    .filter(([k]) => k)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([k, v]) => `${k}=${v}`)
    .join(', ');
  const args = [
    p.metric + (dims ? `{${dims}}` : ''),
    ...(p.deterministic ? ['deterministic'] : []),
    ...(p.period_s && p.period_s !== 60 ? [String(p.period_s)] : []),
  ];
  return `${p.function.toLowerCase()}(${args.join(', ')}) ${opOf(p.op)} ${plainNumber(p.threshold)}${p.times > 1 ? ` times ${p.times}` : ''}`;
};
export const partsText = (parts: readonly Part[]): string =>
  parts.map((p, i) => (i ? `${p.join ?? 'and'} ` : '') + partText(p)).join(' ');
export const newPart = (metric = ''): Part => ({
  function: 'max',
  metric,
  dimensions: {},
  op: '>',
  threshold: 0,
  period_s: 60,
  times: 1,
  deterministic: false,
  join: null,
});

/** Thresholds beside one, in round numbers: what a person would try next. */
export function neighbours(t: number, full: number | null = null): number[] {
  if (!Number.isFinite(t) || t === 0) return [];
  // Close to `full`, the value that means 100 %, the distance to it is doubled and halved.
  if (full && t < full && t * 1.25 >= full)
    return [2, 0.5].map((f) => Number((full - (full - t) * f).toPrecision(12)));
  const round = (v: number): number => {
    const p = 10 ** (Math.floor(Math.log10(Math.abs(v))) - 1);
    return Number((Math.round(v / p) * p).toPrecision(2));
  };
  return [...new Set([round(t * 0.75), round(t * 1.25)])].filter((x) => x !== t);
}

/** A limit to begin with: a little outside of what was seen. */
export function guessLimit(values: readonly number[]): number | null {
  const ok = values.filter(Number.isFinite);
  if (!ok.length) return null;
  const max = Math.max(...ok);
  if (max === 0) return 1;
  const v = max > 0 ? max * 1.2 : max * 0.8,
    p = 10 ** (Math.floor(Math.log10(Math.abs(v))) - 1);
  return Number((Math.ceil(v / p) * p).toPrecision(3));
}

const until = (n: number, one: string): string => `${n} ${one}${n === 1 ? '' : 's'}`;
/** `3 periods of 60 s`, `1 min`. */
export const timesText = (p: Part): string =>
  p.times > 1 ? `${until(p.times, 'period')} of ${p.period_s} s` : `${p.period_s} s`;

/** How often a state timeline was in ALARM, for its label. */
export const timesInAlarm = (segs: readonly Stretch[]): string =>
  `fired ${plural(segs.filter((s) => s.state === 'alarm').length, 'time')}`;

/** An SLO generated the definition. Its thresholds are inside its query, and its description states them. */
export const isBurnRate = (d: { name: string; labels: Record<string, string> } | null): boolean =>
  !!d?.labels['slo'] && d.name.startsWith('SLO ');

/** The result of a backtest. */
export const runText = (r: { times: number; total_ms: number }): string =>
  r.times === 0
    ? 'never fired'
    : `fired ${plural(r.times, 'time')}, ${lasted(r.total_ms)} in total`;

/** The ID of the anomaly monitor that owns a definition or alarm, or ''. */
export const owningMonitor = (x: { annotations?: Names } | null): string =>
  x?.annotations?.__anomaly_monitor ?? '';
