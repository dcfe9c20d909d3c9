// Belfry's own alarms as numbers over time, and whether their messages get through.
import { newDashboard, type Dashboard } from '../../../lib/dash/model.ts';
import { panelMaker } from './kit.ts';

export function alarms(): Dashboard {
  const at = panelMaker(),
    p95 = (histogram: string): string =>
      `histogram_quantile(0.95, sum by (le) (rate(${histogram}_bucket[$__rate_interval])))`;
  return newDashboard('Alarms', {
    description: 'Firing alarms, state changes and notification latency',
    tags: ['belfry', 'alarms'],
    time: { from: 'now-6h', to: 'now' },
    panels: [
      at(0, 0, 6, 5, 'stat', 'Firing', {
        q: ['sum(belfry_alarms{state="ALARM"})'],
        unit: 'count',
        thresholds: [
          { value: null, tone: 'ok' },
          { value: 1, tone: 'alarm' },
        ],
      }),
      at(6, 0, 6, 5, 'stat', 'No data', {
        q: ['sum(belfry_alarms{state="UNDETERMINED"})'],
        unit: 'count',
      }),
      at(12, 0, 6, 5, 'stat', 'Firing rule alerts', {
        q: ['sum(belfry_rule_alerts{state="firing"})'],
        unit: 'count',
        thresholds: [
          { value: null, tone: 'ok' },
          { value: 1, tone: 'alarm' },
        ],
      }),
      at(18, 0, 6, 5, 'stat', 'Notifications sent', {
        q: ['sum(increase(belfry_notify_attempt_seconds_count[$__range]))'],
        unit: 'count',
        spark: false,
      }),
      at(0, 5, 12, 9, 'timeseries', 'Firing by severity', {
        q: [['sum by (severity) (belfry_alarms{state="ALARM"})', '{{severity}}']],
        unit: 'count',
        stack: true,
        draw: 'area',
      }),
      at(12, 5, 12, 9, 'timeseries', 'State changes', {
        description: 'Frequent changes (flapping) suggest a threshold too close to normal values',
        q: [['sum(increase(belfry_alarm_store_events_total[$__interval]))', 'changes']],
        unit: 'count',
        draw: 'bars',
      }),
      at(0, 14, 12, 8, 'timeseries', 'Evaluation time', {
        q: [
          [p95('belfry_alarm_query_duration_seconds'), 'alarms, p95'],
          [p95('belfry_rule_evaluation_duration_seconds'), 'rules, p95'],
        ],
        unit: 'seconds',
      }),
      at(12, 14, 12, 8, 'timeseries', 'Notification latency', {
        q: [[p95('belfry_notify_attempt_seconds'), 'p95']],
        unit: 'seconds',
      }),
    ],
  });
}
