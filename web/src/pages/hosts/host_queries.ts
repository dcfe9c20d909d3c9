// What the table of hosts asks: one query a column, each for all hosts at once.
import { CURRENT_WINDOW, currentValues, queryGrid } from '../../api/grid.ts';
import { hostOf } from '../../lib/hosts.ts';
import { alignedGrid, rateWindow, type Labels } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import type { Unit } from '../../lib/units.ts';

export interface Column {
  id: string;
  title: string;
  unit: Unit;
  colour: string;
  /** Of a share: the top of its curve. */
  max?: number;
  /** `%w` is the window of rates, `%m` what the filters in the search bar add. */
  query: string;
}
export const COLUMNS: readonly Column[] = [
  {
    id: 'cpu',
    title: 'CPU',
    unit: 'ratio',
    colour: 's1',
    max: 1,
    // The rates of a new host cover only a part of the window, so idle time is divided by all modes.
    query:
      '1 - sum by (instance) (rate(node_cpu_seconds_total{mode="idle"%m}[%w])) / sum by (instance) (rate(node_cpu_seconds_total{%m}[%w]))',
  },
  {
    id: 'memory',
    title: 'Memory',
    unit: 'ratio',
    colour: 's5',
    max: 1,
    query:
      'max by (instance) (1 - node_memory_MemAvailable_bytes{%m} / node_memory_MemTotal_bytes)',
  },
  {
    id: 'disk',
    title: 'Fullest disk',
    unit: 'ratio',
    colour: 's2',
    max: 1,
    query:
      'max by (instance) (1 - node_filesystem_avail_bytes{fstype!~"tmpfs|ramfs|squashfs|overlay"%m} / node_filesystem_size_bytes)',
  },
  {
    id: 'net',
    title: 'Network',
    unit: 'bytes_per_s',
    colour: 's7',
    query:
      'sum by (instance) (rate(node_network_receive_bytes_total{device!="lo"%m}[%w]) + rate(node_network_transmit_bytes_total{device!="lo"%m}[%w]))',
  },
];
const POINTS = 60,
  STEP_MS = 10_000;

export const columnQuery = (c: Column, more: string, window: string): string =>
  c.query
    .replaceAll('%w', window)
    .replaceAll('{%m}', more ? `{${more}}` : '')
    .replaceAll('%m', more ? `, ${more}` : '');

export type Curves = Map<string, { values: (number | null)[]; current: number | null }>; // by host
/** One column for every host over the range. */
export async function curvesOf(
  c: Column,
  more: string,
  fromMs: number,
  toMs: number,
  signal: AbortSignal,
): Promise<Curves> {
  const stepMs = queryStep(toMs - fromMs, POINTS, STEP_MS),
    grid = alignedGrid({ fromMs, toMs }, stepMs),
    [{ series }, current] = await Promise.all([
      queryGrid(columnQuery(c, more, rateWindow(stepMs, 120)), grid, signal),
      currentValues(columnQuery(c, more, CURRENT_WINDOW), grid, signal),
    ]),
    hostIn = (s: { labels: Labels }): string => hostOf(s.labels['instance'] ?? ''),
    byHost = new Map(current?.map((s) => [hostIn(s), s.value]));
  return new Map(
    series.map((s) => [
      hostIn(s),
      {
        values: s.values,
        current: (current ? byHost.get(hostIn(s)) : s.values.findLast((x) => x != null)) ?? null,
      },
    ]),
  );
}
