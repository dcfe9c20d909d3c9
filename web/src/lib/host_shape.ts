// The small charts of a host: title, colour, and what they are in the store, under node_exporter's names. Pure.
import type { Unit } from './units.ts';

export interface Shape {
  title: string;
  colour: number;
  stored?: string;
  /** For a gauge: its highest value within `%w`. */
  peak?: string;
}
/** By id: short title, colour, and the PromQL of the same thing from the store; `%w` is the rate window, `%h` this host. */
export const SHAPE: Record<string, Shape> = {
  cpu: {
    title: 'CPU',
    colour: 1,
    stored:
      '1 - sum(rate(node_cpu_seconds_total{mode="idle", %h}[%w])) / sum(rate(node_cpu_seconds_total{%h}[%w]))',
  },
  load: {
    title: 'Load',
    colour: 1,
    stored: 'node_load1{%h}',
    peak: 'max_over_time(node_load1{%h}[%w])',
  },
  memory: {
    title: 'Memory',
    colour: 5,
    stored: 'node_memory_MemTotal_bytes{%h} - node_memory_MemAvailable_bytes{%h}',
    peak: 'max_over_time(node_memory_MemTotal_bytes{%h}[%w]) - min_over_time(node_memory_MemAvailable_bytes{%h}[%w])',
  },
  swap: {
    title: 'Swap',
    colour: 5,
    stored: 'node_memory_SwapTotal_bytes{%h} - node_memory_SwapFree_bytes{%h}',
    peak: 'max_over_time(node_memory_SwapTotal_bytes{%h}[%w]) - min_over_time(node_memory_SwapFree_bytes{%h}[%w])',
  },
  disk_busy: {
    title: 'Disk busy',
    colour: 2,
    stored: 'max(rate(node_disk_io_time_seconds_total{%h}[%w]))',
  },
  disk_written: {
    title: 'Disk writes',
    colour: 2,
    stored: 'sum(rate(node_disk_written_bytes_total{%h}[%w]))',
  },
  disk_read: {
    title: 'Disk reads',
    colour: 2,
    stored: 'sum(rate(node_disk_read_bytes_total{%h}[%w]))',
  },
  disk_space: {
    title: 'Fullest disk',
    colour: 2,
    stored:
      'max(1 - node_filesystem_avail_bytes{fstype!~"tmpfs|ramfs|squashfs|overlay", %h} / node_filesystem_size_bytes)',
    peak: '1 - min_over_time(node_filesystem_avail_bytes{fstype!~"tmpfs|ramfs|squashfs|overlay", %h}[%w]) / min_over_time(node_filesystem_size_bytes{%h}[%w])',
  },
  network_in: {
    title: 'Network in',
    colour: 7,
    stored: 'sum(rate(node_network_receive_bytes_total{device!="lo", %h}[%w]))',
  },
  network_out: {
    title: 'Network out',
    colour: 7,
    stored: 'sum(rate(node_network_transmit_bytes_total{device!="lo", %h}[%w]))',
  },
  connections: {
    title: 'Connections',
    colour: 7,
    stored: 'node_netstat_Tcp_CurrEstab{%h}',
    peak: 'max_over_time(node_netstat_Tcp_CurrEstab{%h}[%w])',
  },
  switches: {
    title: 'Context switches',
    colour: 8,
    stored: 'rate(node_context_switches_total{%h}[%w])',
  },
  cpu_pressure: {
    title: 'CPU pressure',
    colour: 8,
    stored: 'rate(node_pressure_cpu_waiting_seconds_total{%h}[%w])',
  },
  io_pressure: {
    title: 'I/O pressure',
    colour: 8,
    stored: 'rate(node_pressure_io_waiting_seconds_total{%h}[%w])',
  },
  memory_pressure: {
    title: 'Memory pressure',
    colour: 8,
    stored: 'rate(node_pressure_memory_waiting_seconds_total{%h}[%w])',
  },
  processes: {
    title: 'Processes',
    colour: 8,
    stored: 'node_processes_pids{%h}',
    peak: 'max_over_time(node_processes_pids{%h}[%w])',
  },
  belfry_memory: {
    title: 'Belfry memory',
    colour: 3,
    stored: 'process_resident_memory_bytes{job="belfry"}',
    peak: 'max_over_time(process_resident_memory_bytes{job="belfry"}[%w])',
  },
  belfry_cpu: {
    title: 'Belfry CPU',
    colour: 3,
    stored: 'rate(process_cpu_seconds_total{job="belfry"}[%w])',
  },
  received: {
    title: 'Ingestion rate',
    colour: 3,
    stored: 'sum(rate(belfry_ingest_samples_total{job="belfry"}[%w]))',
  },
};
// Belfry's own measurements of its host carry this; a node_exporter beside it must not be drawn in its place.
export const OWN_HOST = 'job="host"';
// Charts with their own colour by what they are; unknown ids of a newer server still get drawn.
export const shapeOf = (id: string, title: string) => SHAPE[id] ?? { title, colour: 8 };
/** The same as one query, for an alarm; '' when it is not stored. */
export const storedQuery = (id: string): string =>
  (SHAPE[id]?.stored ?? '').replaceAll('%h', OWN_HOST).replaceAll('%w', '2m');

/** What the page of one host draws, in its order. The highest value a chart of a share can have is 1. */
export const HOST_CHARTS: readonly { id: string; unit: Unit; share?: boolean }[] = [
  { id: 'cpu', unit: 'ratio', share: true },
  { id: 'load', unit: 'count' },
  { id: 'memory', unit: 'bytes' },
  { id: 'swap', unit: 'bytes' },
  { id: 'disk_busy', unit: 'ratio', share: true },
  { id: 'disk_read', unit: 'bytes_per_s' },
  { id: 'disk_written', unit: 'bytes_per_s' },
  { id: 'disk_space', unit: 'ratio', share: true },
  { id: 'network_in', unit: 'bytes_per_s' },
  { id: 'network_out', unit: 'bytes_per_s' },
  { id: 'connections', unit: 'count' },
  { id: 'cpu_pressure', unit: 'ratio' },
  { id: 'io_pressure', unit: 'ratio' },
  { id: 'memory_pressure', unit: 'ratio' },
  { id: 'processes', unit: 'count' },
];
