// Chooses resource usage charts from the metrics that an entity has. Pure.
import { allocationQueries, tagged } from '../../lib/kubernetes/query.ts';
import { selector } from '../../lib/parse/promql.ts';
import type { Unit } from '../../lib/units.ts';

/** The metrics of a chart are alternatives: cAdvisor, the OpenTelemetry Collector, then client libraries. */
const CHARTS: readonly {
  title: string;
  unit: Unit;
  colour: number;
  resource?: string;
  metrics: string[];
}[] = [
  {
    title: 'CPU (100% is one core)',
    unit: 'ratio',
    colour: 1,
    resource: 'cpu',
    metrics: [
      'container_cpu_usage_seconds_total',
      'container_cpu_time_seconds_total',
      'process_cpu_seconds_total',
      'process_cpu_time_seconds_total',
      'jvm_cpu_time_seconds_total',
    ],
  },
  {
    title: 'Memory',
    unit: 'bytes',
    colour: 5,
    resource: 'memory',
    metrics: [
      'container_memory_working_set_bytes',
      'process_resident_memory_bytes',
      'process_memory_usage_bytes',
      'jvm_memory_used_bytes',
    ],
  },
  {
    title: 'Network in',
    unit: 'bytes_per_s',
    colour: 7,
    metrics: ['container_network_receive_bytes_total'],
  },
  {
    title: 'Network out',
    unit: 'bytes_per_s',
    colour: 7,
    metrics: ['container_network_transmit_bytes_total'],
  },
  { title: 'Open files', unit: 'count', colour: 8, metrics: ['process_open_fds'] },
];

/** A metric with the matchers of a selector that has no name. */
export const narrowed = (metric: string, matchers: string): string => {
  const bare = selector(metric);
  return bare.endsWith('}') ? `${bare.slice(0, -1)}, ${matchers.slice(1)}` : bare + matchers;
};

function usageQuery(metric: string, selectors: readonly string[], windowS: number): string {
  const union = (more: string): string =>
    `sum(${selectors
      .map((s) => {
        const series = metric + s.slice(0, -1) + more + '}';
        return metric.endsWith('_total') ? `rate(${series}[${windowS}s])` : series;
      })
      .join(' or ')})`;
  // cAdvisor reports a pod's total beside its containers, which would count everything twice.
  return /^container_(cpu|memory)/.test(metric)
    ? `${union(', container!=""')} or ${union('')}`
    : union('');
}

/** Adds the request and the limit of the containers in `matchers`. The label `line` names each series. */
export function withAllocation(usage: string, resource: string, matchers: string): string {
  const { request, limit } = allocationQueries(resource, matchers);
  return Object.entries({ Usage: usage, Request: request, Limit: limit })
    .map(([line, query]) => tagged(query, 'line', line))
    .join(' or ');
}

export const usageCharts = (
  names: readonly string[],
  selectors: readonly string[],
  windowS: number,
) =>
  CHARTS.flatMap(({ metrics, ...chart }) => {
    const metric = metrics.find((m) => names.includes(m));
    return metric ? [{ ...chart, query: usageQuery(metric, selectors, windowS) }] : [];
  });
