// Who makes the new series, in one sentence and as a relabelling rule. Pure.
import { plural } from '../../lib/units.ts';
import type { Cardinality, LabelGrowth, MetricGrowth, Minutes } from '../../api/cardinality.ts';

export const sum = (m: Minutes): number => m.reduce((a, b) => a + b, 0);
/** Of the last whole minute, or of the running one when that is more. */
export const perMinute = (m: Minutes): number => Math.max(m.at(-1) ?? 0, m.at(-2) ?? 0);

const GROWTH_TO_MENTION = 100; // new series in ten minutes; less is what any restart makes
const SHARE_TO_BLAME = 0.3;
const BURST_TO_MENTION = 0.05; // of the limit, in ten minutes

/** Plain names stand alone, others in quotes as RE2 wants them. */
export const regexQuote = (s: string): string => s.replace(/[\\^$.|?*+()[\]{}]/g, '\\$&');
const yaml = (s: string): string => `'${s.replace(/'/g, "''")}'`;

export const dropMetric = (
  name: string,
): string => `metric_relabel_configs:  # in remote_write: write_relabel_configs
- source_labels: [__name__]
  regex: ${yaml(regexQuote(name))}
  action: drop
`;
export const dropLabel = (
  name: string,
): string => `metric_relabel_configs:  # in remote_write: write_relabel_configs
- regex: ${yaml(regexQuote(name))}
  action: labeldrop
`;

/** How many values each label has on the series of one metric. */
export interface LabelsOf {
  metric: string;
  values: ReadonlyMap<string, number>;
}

/** The metric that makes a good part of what is new or refused, if one does. */
export function suspect(d: Cardinality): MetricGrowth | null {
  const weight = (m: MetricGrowth): number => sum(m.created) + sum(m.refused_lately),
    metric = [...d.growing, ...d.refused_metrics].reduce<MetricGrowth | null>(
      (best, m) => (weight(m) > (best ? weight(best) : 0) ? m : best),
      null,
    );
  return metric && weight(metric) >= Math.max(1, (sum(d.created) + sum(d.refused)) * SHARE_TO_BLAME)
    ? metric
    : null;
}
export const isOf = (series: string, metric: string): boolean =>
  series === metric ||
  series.startsWith(metric + '{') ||
  series.startsWith(`{${JSON.stringify(metric)}`);

/** The label whose new values make the metric's series: it grows, and the metric has many values of it. */
function labelOf(
  d: Cardinality,
  metric: MetricGrowth,
  labels: LabelsOf | null,
): LabelGrowth | null {
  const examples = [...d.refused_examples, ...d.created_examples].filter((e) =>
    isOf(e.series, metric.name),
  );
  const has = (l: LabelGrowth): boolean =>
    // Refused series are not stored, so their examples are the only witnesses.
    l.newest_values.some((v) =>
      examples.some((e) => e.series.includes(`${l.name}=${JSON.stringify(v)}`)),
    ) ||
    (labels?.metric === metric.name &&
      (labels.values.get(l.name) ?? 0) >= GROWTH_TO_MENTION * SHARE_TO_BLAME);
  return d.growing_labels
    .filter(
      (l) =>
        l.name !== '__name__' && sum(l.new_values) >= GROWTH_TO_MENTION * SHARE_TO_BLAME && has(l),
    )
    .reduce<LabelGrowth | null>(
      (best, l) => (sum(l.new_values) > (best ? sum(best.new_values) : 0) ? l : best),
      null,
    );
}

/** New series in most of the last minutes, or so many at once that the limit comes near: a start or a deploy is neither. */
function goesOn(d: Cardinality): boolean {
  const whole = d.created.slice(0, -1).sort((a, b) => a - b),
    usual = whole[whole.length >> 1] ?? 0,
    limit = d.limits.find((l) => l.key === 'metric.max_series')?.value ?? 0;
  return (
    usual >= GROWTH_TO_MENTION / d.created.length ||
    (limit > 0 && sum(d.created) >= limit * BURST_TO_MENTION)
  );
}

export interface Culprit {
  metric: MetricGrowth | null;
  label: LabelGrowth | null;
  sentence: string;
  state: 'ok' | 'undet' | 'alarm';
}

export function culprit(d: Cardinality, labels: LabelsOf | null = null): Culprit {
  const created = sum(d.created),
    blamed = suspect(d),
    label = blamed && labelOf(d, blamed, labels),
    by = label ? ` due to new values of ${label.name}` : '';
  if (sum(d.refused) > 0)
    return {
      metric: blamed,
      label,
      state: 'alarm',
      sentence: blamed
        ? `New series of ${blamed.name} are rejected: limit reached${by}.`
        : 'New series are rejected: limit reached.',
    };
  if (created < GROWTH_TO_MENTION || !goesOn(d))
    return {
      metric: null,
      label: null,
      state: 'ok',
      sentence:
        created < GROWTH_TO_MENTION
          ? 'The number of series is stable.'
          : `${plural(created, 'series', 'series')} were added in one burst in the last 10 minutes, and few since.`,
    };
  return {
    metric: blamed,
    label,
    state: 'undet',
    sentence: blamed ? `${blamed.name} is growing${by}.` : 'Many metrics are growing.',
  };
}
