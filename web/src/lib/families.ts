// Metrics as people speak of them: a histogram or a summary is one thing, whatever number of names it is stored under. Pure.
import { selector } from './parse/promql.ts';

export interface Stored {
  name: string;
  type: string;
  unit: string;
  help: string;
  series: number;
}
export interface Family extends Stored {
  /** The names it is stored under; one for most metrics. */
  parts: readonly string[];
}
export interface Filter {
  name: string;
  value: string;
  not?: boolean;
}
const PART = /_(bucket|sum|count)$/;

/**
 * One entry for `x_bucket`, `x_sum` and `x_count`. They belong together when the sender says so, or, where it says nothing,
 * when there are buckets and one of the other two: `db_client_connection_count` alone is a metric of its own.
 */
export function families(metrics: readonly Stored[]): Family[] {
  const all = new Map(metrics.map((m) => [m.name, m])),
    out = new Map<string, Family & { parts: string[] }>();
  const familyOf = (m: Stored): string => {
    const stem = m.name.replace(PART, '');
    if (stem === m.name) return m.name;
    if (m.type === 'histogram' || m.type === 'summary') return stem;
    const untold = m.type === 'unknown' || m.type === '';
    return untold &&
      all.has(stem + '_bucket') &&
      (all.has(stem + '_sum') || all.has(stem + '_count'))
      ? stem
      : m.name;
  };
  for (const m of metrics) {
    const name = familyOf(m),
      held = out.get(name);
    if (held) {
      held.parts.push(m.name);
      held.series += m.series;
      held.help ||= m.help;
      held.unit ||= m.unit;
      continue;
    }
    const type = name !== m.name && m.type !== 'summary' ? 'histogram' : m.type;
    out.set(name, { ...m, name, type, parts: [m.name] });
  }
  return [...out.values()].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
}

const has = (f: Family, suffix: string): boolean => f.parts.includes(f.name + suffix);
/** Its type for a query's purposes: a histogram with buckets of its own, or one that is a value itself. */
const kindOf = (f: Family): 'buckets' | 'native' | 'sums' | 'counter' | 'value' =>
  has(f, '_bucket')
    ? 'buckets'
    : f.parts.includes(f.name) && f.type === 'histogram'
      ? 'native'
      : !f.parts.includes(f.name) && has(f, '_sum') && has(f, '_count')
        ? 'sums'
        : f.type === 'counter' ||
            (f.type !== 'gauge' && f.type !== 'summary' && /_total$/.test(f.name))
          ? 'counter'
          : 'value';

/** What is asked first about a metric. */
export function firstQuery(f: Family, filters: readonly Filter[] = []): string {
  const of = (suffix: string): string => selector(f.name + suffix, filters);
  switch (kindOf(f)) {
    case 'buckets':
      return `histogram_quantile(0.95, sum by (le) (rate(${of('_bucket')}[5m])))`;
    case 'native':
      return `histogram_quantile(0.95, sum(rate(${of('')}[5m])))`;
    case 'sums':
      return `rate(${of('_sum')}[5m]) / rate(${of('_count')}[5m])`;
    case 'counter':
      return `rate(${of('')}[5m])`;
    default:
      return selector(f.parts.includes(f.name) ? f.name : (f.parts[0] ?? f.name), filters);
  }
}

/** One curve for all series of a metric, and what it is in words: for small charts and for comparing. */
export function oneCurve(f: Family, window: string): { query: string; what: string } {
  const rate = (suffix: string): string => `sum(rate(${selector(f.name + suffix)}[${window}]))`;
  switch (kindOf(f)) {
    case 'buckets':
      if (!has(f, '_sum') || !has(f, '_count'))
        return {
          query: `sum(rate(${selector(f.name + '_bucket', [{ name: 'le', value: '+Inf' }])}[${window}]))`,
          what: 'total per second',
        };
      return { query: `${rate('_sum')} / ${rate('_count')}`, what: 'mean' };
    case 'sums':
      return { query: `${rate('_sum')} / ${rate('_count')}`, what: 'mean' };
    case 'native':
      return { query: `histogram_avg(${rate('')})`, what: 'mean' };
    case 'counter':
      return { query: rate(''), what: 'total per second' };
    default:
      return { query: `avg(${selector(f.parts[0] ?? f.name)})`, what: 'mean of all series' };
  }
}
