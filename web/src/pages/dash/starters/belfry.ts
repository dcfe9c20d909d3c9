// What this server receives and answers, and the resources it uses.
import { newDashboard, type Dashboard } from '../../../lib/dash/model.ts';
import { panelMaker, QUICK } from './kit.ts';

export function belfry(): Dashboard {
  const at = panelMaker();
  const panels = [
    at(0, 0, 6, 5, 'stat', 'Samples ingested', {
      q: ['sum(rate(belfry_metric_store_samples_total[$__rate_interval]))'],
      unit: 'per_s',
    }),
    at(6, 0, 6, 5, 'stat', 'Series', {
      q: ['sum(belfry_metric_store_head_series)'],
      unit: 'count',
    }),
    at(12, 0, 6, 5, 'stat', 'Memory', {
      q: ['sum(belfry_process_memory_bytes{name="belfry"})'],
      unit: 'bytes',
    }),
    at(18, 0, 6, 5, 'stat', 'Rejected records', {
      q: ['sum(increase(belfry_ingest_refused_total[$__range])) or vector(0)'],
      unit: 'count',
      spark: false,
      thresholds: [
        { value: null, tone: 'ok' },
        { value: 1, tone: 'warn' },
      ],
    }),
    at(0, 5, 24, 1, 'row', 'Ingestion'),
    at(0, 6, 12, 8, 'timeseries', 'Samples stored', {
      q: [['sum(rate(belfry_metric_store_samples_total[$__rate_interval]))', 'stored']],
      unit: 'per_s',
      draw: 'area',
    }),
    at(12, 6, 12, 8, 'timeseries', 'Write-ahead log', {
      description: 'Bytes written to and read from the write-ahead log (WAL)',
      q: [
        ['sum(rate(belfry_queue_append_bytes_total[$__rate_interval]))', 'written'],
        ['sum(rate(belfry_journal_read_bytes_total[$__rate_interval]))', 'read from disk'],
      ],
      unit: 'bytes_per_s',
    }),
    at(0, 14, 24, 1, 'row', 'HTTP requests'),
    at(0, 15, 12, 8, 'timeseries', 'Requests', {
      q: [
        ['sum(rate(belfry_http_requests_total[$__rate_interval]))', 'served'],
        ['sum(rate(belfry_http_refused_total[$__rate_interval]))', 'rejected'],
      ],
      unit: 'per_s',
    }),
    at(12, 15, 12, 8, 'heatmap', 'Request latency', {
      q: ['sum by (le) (increase(belfry_http_request_duration_seconds_bucket[$__rate_interval]))'],
      unit: 'seconds',
    }),
    at(0, 23, 24, 1, 'row', 'Resource usage'),
    at(0, 24, 12, 8, 'timeseries', 'Memory', {
      q: [
        ['sum(belfry_process_memory_bytes{name="belfry"})', 'process'],
        ['sum(belfry_metric_store_head_bytes)', 'head'],
        ['sum(belfry_queue_ring_bytes)', 'WAL buffer'],
      ],
      unit: 'bytes',
    }),
    at(12, 24, 12, 8, 'timeseries', 'Files', {
      q: [
        ['sum(belfry_metric_store_files_bytes)', 'metric store'],
        ['sum(belfry_queue_log_bytes)', 'WAL'],
      ],
      unit: 'bytes_si',
      draw: 'area',
      stack: true,
    }),
  ];
  return newDashboard('Belfry server', {
    description: 'Ingestion, HTTP requests and resource usage of this server',
    tags: ['belfry'],
    time: QUICK,
    panels,
  });
}
