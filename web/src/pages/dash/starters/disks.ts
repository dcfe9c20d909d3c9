// How full disks are and will be, and how busy.
import { newDashboard, type Dashboard } from '../../../lib/dash/model.ts';
import { hosts, INSTANCE, limits, panelMaker, share } from './kit.ts';

export function disks(): Dashboard {
  const at = panelMaker(),
    real = `{${INSTANCE}, fstype!~"tmpfs|ramfs|squashfs|overlay"}`,
    rate = (metric: string): string => `rate(${metric}{${INSTANCE}}[$__rate_interval])`;
  return newDashboard('Disks', {
    description: 'Disk usage, time until full and I/O utilization',
    tags: ['host'],
    time: { from: 'now-1h', to: 'now' },
    variables: [hosts('node_filesystem_size_bytes')],
    panels: [
      at(0, 0, 8, 9, 'bargauge', 'Space used', {
        q: [
          [`1 - node_filesystem_avail_bytes${real} / node_filesystem_size_bytes`, '{{mountpoint}}'],
        ],
        ...share,
        ...limits(0.8, 0.92),
      }),
      at(8, 0, 8, 9, 'timeseries', 'Free', {
        q: [[`node_filesystem_avail_bytes${real}`, '{{mountpoint}}']],
        unit: 'bytes_si',
      }),
      at(16, 0, 8, 9, 'table', 'Full in', {
        description:
          'Projected from the selected time range; disks that are not filling are omitted',
        q: [
          [
            `node_filesystem_avail_bytes${real} / -(deriv(node_filesystem_avail_bytes${real}[$__range]) < 0)`,
            'Full in',
          ],
        ],
        unit: 'seconds',
        overrides: ['device', 'fstype', 'job', 'demo'].map((match) => ({
          by: 'name' as const,
          match,
          hidden: true,
        })),
      }),
      at(0, 9, 12, 8, 'timeseries', 'Throughput', {
        description: 'Writes are drawn below zero',
        q: [
          [rate('node_disk_read_bytes_total'), 'read {{device}}'],
          [rate('node_disk_written_bytes_total'), 'written {{device}}'],
        ],
        unit: 'bytes_per_s',
        overrides: [{ by: 'query', match: 'B', flip: true }],
      }),
      at(12, 9, 12, 8, 'timeseries', 'I/O utilization', {
        description: 'Fraction of time the disk was serving requests',
        q: [[rate('node_disk_io_time_seconds_total'), '{{device}}']],
        ...share,
      }),
      at(0, 17, 12, 8, 'timeseries', 'I/O latency', {
        q: [
          [
            `${rate('node_disk_read_time_seconds_total')} / ${rate('node_disk_reads_completed_total')}`,
            'read {{device}}',
          ],
          [
            `${rate('node_disk_write_time_seconds_total')} / ${rate('node_disk_writes_completed_total')}`,
            'write {{device}}',
          ],
        ],
        unit: 'seconds',
      }),
      at(12, 17, 12, 8, 'bargauge', 'Inodes used', {
        q: [[`1 - node_filesystem_files_free${real} / node_filesystem_files`, '{{mountpoint}}']],
        ...share,
        ...limits(0.8, 0.95),
      }),
    ],
  });
}
