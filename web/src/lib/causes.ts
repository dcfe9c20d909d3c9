// Reads the results of root-cause analyses. Pure.
import type { AlarmAnalysis, InsightCause, Insights } from '../api/types.ts';
import type { Range } from './timespec.ts';

/** As on the server: from this confidence on, notifications repeat a cause. */
const CONFIDENT = 0.5,
  HIGH = 0.8;

export const confidenceText = (confidence: number): string =>
  `${confidence >= HIGH ? 'High' : confidence >= CONFIDENT ? 'Medium' : 'Low'} confidence`;

export const likelyCause = (report: Insights): InsightCause | null =>
  report.causes.find((cause) => cause.confidence >= CONFIDENT) ?? null;

/** From the start of the baseline to the end of the analyzed range. */
export const comparedRange = (report: Insights): Range => ({
  fromMs: report.baseline_start * 1000,
  toMs: report.end * 1000,
});

/**
 * The newest analysis of one firing; `analyses` are newest first. The history of an external alert has the time of receipt,
 * which lies between its start and its analysis.
 */
export const analysisOfFiring = (
  analyses: readonly AlarmAnalysis[],
  firedMs: number,
  isExternal = false,
): AlarmAnalysis | undefined =>
  analyses.find(
    (a) => a.fired_ms === firedMs || (isExternal && a.fired_ms < firedMs && firedMs <= a.at_ms),
  );
