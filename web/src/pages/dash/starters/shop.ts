// The shop of `belfry demo`: orders, and the requests of its services as OpenTelemetry names them.
import { newDashboard, type Dashboard } from '../../../lib/dash/model.ts';
import { choice, limits, panelMaker } from './kit.ts';

const REQUESTS = 'http_server_request_duration_seconds',
  SERVICE = 'service=~"$service"';
export function shop(): Dashboard {
  const at = panelMaker(),
    rate = (suffix: string, more = ''): string =>
      `rate(${REQUESTS}_${suffix}{${SERVICE}${more}}[$__rate_interval])`;
  return newDashboard('Shop', {
    description: 'Orders and services of the demo; a template for your own services',
    tags: ['demo', 'services'],
    time: { from: 'now-1h', to: 'now' },
    variables: [choice('service', 'Service', `label_values(${REQUESTS}_count, service)`)],
    panels: [
      at(0, 0, 6, 5, 'stat', 'Orders', {
        q: ['sum(rate(shop_orders_total{outcome="placed"}[$__rate_interval])) * 60'],
        unit: 'suffix:/min',
      }),
      at(6, 0, 6, 5, 'stat', 'Revenue', {
        q: ['sum(increase(shop_revenue_cents_total[$__range])) / 100'],
        unit: 'suffix:€',
        spark: false,
      }),
      at(12, 0, 6, 5, 'stat', 'Open carts', { q: ['sum(shop_carts_open)'], unit: 'count' }),
      at(18, 0, 6, 5, 'stat', 'Abandoned orders', {
        q: [
          'sum(rate(shop_orders_total{outcome="abandoned"}[$__rate_interval])) / sum(rate(shop_orders_total[$__rate_interval]))',
        ],
        unit: 'ratio',
      }),
      at(0, 5, 24, 1, 'row', 'Services'),
      at(0, 6, 8, 9, 'timeseries', 'Requests', {
        q: [[`sum by (service) (${rate('count')})`, '{{service}}']],
        unit: 'per_s',
      }),
      at(8, 6, 8, 9, 'timeseries', 'Error rate', {
        description: 'Fraction of requests with a 5xx status',
        q: [
          [
            `sum by (service) (${rate('count', ', http_response_status_code=~"5.."')}) / sum by (service) (${rate('count')})`,
            '{{service}}',
          ],
        ],
        unit: 'ratio',
        thresholds: [
          { value: null, tone: 'ok' },
          { value: 0.05, tone: 'alarm' },
        ],
      }),
      at(16, 6, 8, 9, 'timeseries', 'p95 latency', {
        q: [[`histogram_quantile(0.95, sum by (le, service) (${rate('bucket')}))`, '{{service}}']],
        unit: 'seconds',
      }),
      at(0, 15, 12, 9, 'heatmap', 'Latency distribution', {
        q: [`sum by (le) (increase(${REQUESTS}_bucket{${SERVICE}}[$__rate_interval]))`],
        unit: 'seconds',
      }),
      at(12, 15, 12, 9, 'table', 'Routes', {
        q: [
          [`sum by (service, http_route) (${rate('count')})`, 'Requests'],
          [
            `histogram_quantile(0.95, sum by (le, service, http_route) (${rate('bucket')}))`,
            'p95 latency',
          ],
        ],
        overrides: [{ by: 'name', match: 'http_route', name: 'Route' }],
      }),
      at(0, 24, 12, 8, 'timeseries', 'Orders awaiting shipment', {
        q: [['shop_order_queue_depth', 'waiting']],
        unit: 'count',
        draw: 'area',
      }),
      at(12, 24, 12, 8, 'bargauge', 'Database connections in use', {
        q: [
          [
            'sum by (service) (db_client_connection_count{state="used"}) / sum by (service) (db_client_connection_count)',
            '{{service}}',
          ],
        ],
        unit: 'ratio',
        min: 0,
        max: 1,
        ...limits(0.8, 0.95),
      }),
    ],
  });
}
