// What a chart hands to the shell, which outlives the chart when a zoom reloads it.
import { signal } from '@preact/signals';
import type { EntityRef } from '../lib/entity.ts';
import type { Range } from '../lib/timespec.ts';
import type { Unit } from '../lib/units.ts';
import { place } from './url.ts';

/** A query of a chart, as an alarm would evaluate it. */
export interface ChartQuery {
  query: string;
  language?: 'promql' | 'logql' | 'traceql';
  /** The chart's unit by default. */
  unit?: Unit;
  /** Of a PxL chart: the script to schedule, which exports the metric that `query` reads. */
  exportScript?: string;
}

/** Replaces a rate window that grows with the time range. */
export const ALARM_WINDOW_S = 300;

export interface AnomalyRequest {
  title: string;
  queries: readonly ChartQuery[];
}
/** Opens "Alert when unusual". */
export const anomalyRequest = signal<AnomalyRequest | null>(null);

export interface ChartSelection {
  range: Range;
  entity: EntityRef | null;
  queries: readonly ChartQuery[];
  /** The chart, if Enter completed the selection. */
  focusFrom?: HTMLElement;
}
/** Shows "What changed?" until the page or its time range changes. */
export const chartSelection = signal<ChartSelection | null>(null);

let before = place.peek();
place.subscribe((now) => {
  if (now.path !== before.path) anomalyRequest.value = null;
  if (now.path !== before.path || now.params.t !== before.params.t) chartSelection.value = null;
  before = now;
});
