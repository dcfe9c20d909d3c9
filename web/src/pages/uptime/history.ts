// The queries behind a monitor's history, and the conversion of their results. Pure.
import { quote } from '../../lib/parse/promql.ts';
import type { Stretch } from '../../lib/samples.ts';

/** The leader writes a sample this often. */
export const SAMPLE_MS = 15_000;
const BUCKETS = 96;

/** A bucket spans at least two samples, so that jitter leaves none empty. */
export const bucketMs = (rangeMs: number): number =>
  Math.max(2, Math.ceil(rangeMs / BUCKETS / SAMPLE_MS)) * SAMPLE_MS;

/**
 * The share of results that succeeded, or the share of time that the monitor was up if that is lower:
 * a job that stays silent for a week is only one failed result.
 */
export function availabilityQuery(windowMs: number): string {
  const total = (fn: string, series: string): string =>
      `sum by (monitor) (${fn}_over_time(belfry_monitor_${series}[${Math.ceil(windowMs / 1000)}s]))`,
    ofTime = `${total('sum', 'up')} / ${total('count', 'up')}`,
    ofResults = `${total('sum', 'results{result="success"}')} / (${total('sum', 'results')} > 0)`;
  return `min by (monitor) (${ofResults} or label_replace(${ofTime}, "of", "time", "", ""))`;
}

export const durationQuery = (monitor: string): string =>
  `belfry_monitor_duration_seconds{monitor=${quote(monitor)}}`;

/** Rounded down, so that any downtime shows as less than 100%. */
export const availabilityText = (ratio: number): string =>
  ratio >= 1
    ? '100\u2009%'
    : `${(Math.min(9999, Math.floor(ratio * 1e4 + 1e-6)) / 100).toFixed(2)}\u2009%`;

/** Each point is the availability of the bucket that ends at its time. Buckets without samples stay empty. */
export function stretchesOf(
  points: readonly (readonly [number, string])[],
  stepMs: number,
  { fromMs, toMs: untilMs }: { fromMs: number; toMs: number },
): Stretch[] {
  const out: Stretch[] = [];
  for (const [seconds, value] of points) {
    const ratio = Number(value),
      endMs = Math.round(seconds * 1000),
      toMs = Math.min(endMs, untilMs),
      why = ratio >= 1 ? 'up' : ratio > 0 ? `${availabilityText(ratio)} available` : 'down',
      last = out.at(-1);
    if (Number.isNaN(ratio) || toMs <= fromMs) continue;
    if (last?.why === why && last.toMs >= endMs - stepMs) last.toMs = toMs;
    else
      out.push({
        fromMs: Math.max(fromMs, endMs - stepMs),
        toMs,
        state: ratio >= 1 ? 'ok' : 'alarm',
        why,
      });
  }
  return out;
}
