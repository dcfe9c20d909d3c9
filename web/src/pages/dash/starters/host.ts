// One host or all of them: processor, memory, disks, network and the largest processes.
import { newDashboard, type Dashboard } from '../../../lib/dash/model.ts';
import { hosts, INSTANCE, limits, panelMaker, QUICK, share } from './kit.ts';

export function host(): Dashboard {
  const at = panelMaker();
  const panels = [
    at(0, 0, 6, 5, 'stat', 'CPU busy', {
      q: [`1 - avg(rate(node_cpu_seconds_total{mode="idle", ${INSTANCE}}[$__rate_interval]))`],
      ...share,
      ...limits(0.8, 0.95),
    }),
    at(6, 0, 6, 5, 'stat', 'Memory used', {
      q: [
        `1 - sum(node_memory_MemAvailable_bytes{${INSTANCE}}) / sum(node_memory_MemTotal_bytes{${INSTANCE}})`,
      ],
      ...share,
      ...limits(0.85, 0.95),
    }),
    at(12, 0, 6, 5, 'stat', 'Load', { q: [`sum(node_load1{${INSTANCE}})`], unit: 'count' }),
    at(18, 0, 6, 5, 'stat', 'Fullest disk', {
      q: [
        `max(1 - node_filesystem_avail_bytes{${INSTANCE}, fstype!~"tmpfs|ramfs|squashfs|overlay"} / node_filesystem_size_bytes)`,
      ],
      ...share,
      ...limits(0.8, 0.92),
    }),
    at(0, 5, 24, 1, 'row', 'CPU and memory'),
    at(0, 6, 12, 8, 'timeseries', 'CPU by mode', {
      description: 'Fraction of all CPUs on the selected hosts',
      q: [
        [
          `sum by (mode) (rate(node_cpu_seconds_total{mode!="idle", ${INSTANCE}}[$__rate_interval])) / scalar(count(node_cpu_seconds_total{mode="idle", ${INSTANCE}}))`,
          '{{mode}}',
        ],
      ],
      unit: 'ratio',
      stack: true,
      draw: 'area',
    }),
    at(12, 6, 12, 8, 'timeseries', 'Memory', {
      q: [
        [`node_memory_MemTotal_bytes{${INSTANCE}} - node_memory_MemAvailable_bytes`, 'used'],
        [`node_memory_Cached_bytes{${INSTANCE}}`, 'cached'],
        [`node_memory_SwapTotal_bytes{${INSTANCE}} - node_memory_SwapFree_bytes`, 'swap'],
      ],
      unit: 'bytes',
      draw: 'area',
    }),
    at(0, 14, 12, 7, 'timeseries', 'Load average', {
      q: [
        [`node_load1{${INSTANCE}}`, '1 min'],
        [`node_load5{${INSTANCE}}`, '5 min'],
        [`node_load15{${INSTANCE}}`, '15 min'],
      ],
      unit: 'count',
    }),
    at(12, 14, 12, 7, 'timeseries', 'Pressure (PSI)', {
      description: 'Fraction of time at least one task was stalled (pressure stall information)',
      q: [
        [`rate(node_pressure_cpu_waiting_seconds_total{${INSTANCE}}[$__rate_interval])`, 'CPU'],
        [`rate(node_pressure_io_waiting_seconds_total{${INSTANCE}}[$__rate_interval])`, 'disk'],
        [
          `rate(node_pressure_memory_waiting_seconds_total{${INSTANCE}}[$__rate_interval])`,
          'memory',
        ],
      ],
      unit: 'ratio',
    }),
    at(0, 21, 24, 1, 'row', 'Disks and network'),
    at(0, 22, 8, 8, 'bargauge', 'Disk usage', {
      q: [
        [
          `1 - node_filesystem_avail_bytes{${INSTANCE}, fstype!~"tmpfs|ramfs|squashfs|overlay"} / node_filesystem_size_bytes`,
          '{{mountpoint}}',
        ],
      ],
      ...share,
      ...limits(0.8, 0.92),
    }),
    at(8, 22, 8, 8, 'timeseries', 'Disk I/O', {
      q: [
        [`sum(rate(node_disk_read_bytes_total{${INSTANCE}}[$__rate_interval]))`, 'read'],
        [`sum(rate(node_disk_written_bytes_total{${INSTANCE}}[$__rate_interval]))`, 'written'],
      ],
      unit: 'bytes_per_s',
    }),
    at(16, 22, 8, 8, 'timeseries', 'Network', {
      q: [
        [
          `sum(rate(node_network_receive_bytes_total{${INSTANCE}, device!="lo"}[$__rate_interval]))`,
          'in',
        ],
        [
          `sum(rate(node_network_transmit_bytes_total{${INSTANCE}, device!="lo"}[$__rate_interval]))`,
          'out',
        ],
      ],
      unit: 'bytes_per_s',
    }),
    at(0, 30, 24, 1, 'row', 'Processes'),
    at(0, 31, 12, 8, 'bargauge', 'Top by memory', {
      q: [[`topk(8, belfry_process_memory_bytes{${INSTANCE}})`, '{{name}}']],
      unit: 'bytes',
    }),
    at(12, 31, 12, 8, 'bargauge', 'Top by CPU', {
      q: [[`topk(8, belfry_process_cpu_ratio{${INSTANCE}})`, '{{name}}']],
      unit: 'ratio',
    }),
  ];
  return newDashboard('Hosts', {
    description: 'CPU, memory, disk and network metrics for one or all hosts',
    tags: ['host'],
    time: QUICK,
    panels,
    variables: [hosts('node_load1')],
  });
}
