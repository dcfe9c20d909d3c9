// Where the code of each page is: a chunk of its own, loaded when the page is first opened. Apart from the route table,
// which the pages themselves read.
import type { ComponentType } from 'preact';
import type { PageId } from './routes.ts';

const entities = () => import('./pages/entities/entities.tsx');

export const LOADERS: Record<PageId | 'entity', () => Promise<{ default: ComponentType }>> = {
  home: () => import('./pages/home/home.tsx'),
  search: () => import('./pages/search/search.tsx'),
  metrics: () => import('./pages/metrics/metrics.tsx'),
  logs: () => import('./pages/logs/logs.tsx'),
  traces: () => import('./pages/traces/traces.tsx'),
  errors: () => import('./pages/errors/errors.tsx'),
  slos: () => import('./pages/slos/slos.tsx'),
  calls: () => import('./pages/calls/calls.tsx'),
  services: () => import('./pages/services/services.tsx'),
  hosts: () => import('./pages/hosts/hosts.tsx'),
  dependencies: entities,
  kubernetes: () => import('./pages/kubernetes/kubernetes.tsx'),
  containers: entities,
  pods: entities,
  workloads: entities,
  entity: () => import('./pages/entity/entity.tsx'),
  agents: () => import('./pages/agents/agents.tsx'),
  uptime: () => import('./pages/uptime/uptime.tsx'),
  alarms: () => import('./pages/alarms/alarms.tsx'),
  incidents: () => import('./pages/incidents/incidents.tsx'),
  causes: () => import('./pages/causes/causes.tsx'),
  dash: () => import('./pages/dash/dash.tsx'),
  live: () => import('./pages/live/live.tsx'),
  schedules: () => import('./pages/schedules/schedules.tsx'),
  targets: () => import('./pages/targets/targets.tsx'),
  queue: () => import('./pages/queue/queue.tsx'),
  rules: () => import('./pages/rules/rules.tsx'),
  cardinality: () => import('./pages/cardinality/cardinality.tsx'),
  nodes: () => import('./pages/nodes/nodes.tsx'),
  add: () => import('./pages/add/add.tsx'),
  status: () => import('./pages/status/status.tsx'),
  settings: () => import('./pages/settings/settings.tsx'),
};

/** "Alert when unusual" opens above any page. */
export const loadAnomalyDialog = () => import('./pages/alarms/anomaly_dialog.tsx');
