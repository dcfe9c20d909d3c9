// The PromQL query for Kubernetes object state, under kube-state-metrics' names. Pure.
// It returns one sample per object, and further ones only where a pod differs from a ready pod with one container.
import { addMatchers, escapeRegex, quote } from '../parse/promql.ts';

/** An omitted field selects everything. */
export interface Scope {
  namespace?: string;
  node?: string;
  workload?: string;
  pod?: string;
}

/** Kubernetes truncates a long workload name in the names of its pods. */
const POD_PREFIX_LENGTH = 40;

// Aggregation removes the duplicates of replicated exporters.
const byPod = (series: string, labels = ''): string =>
    `max by (namespace, pod${labels}) (${series})`,
  byContainer = (series: string, labels = ''): string => byPod(series, `, container${labels}`),
  withInit = (suffix: string): string =>
    `kube_pod_container_${suffix} or ${tagged(`kube_pod_init_container_${suffix}`, 'init', 'true')}`,
  containers = (suffix: string, labels = ''): string =>
    byContainer(withInit(suffix), `, init${labels}`),
  byWorkload = (series: string, labels = ''): string =>
    `max by (namespace, deployment, statefulset, daemonset, cronjob, job_name${labels}) (${series})`;

export const tagged = (query: string, name: string, value: string): string =>
  `label_replace(${query}, ${quote(name)}, ${quote(value)}, "", "")`;

/** Finished pods keep their metrics, but reserve nothing. */
const unfinished = (series: string, matchers = ''): string =>
  `${series} unless on (namespace, pod) kube_pod_status_phase{phase=~"Succeeded|Failed"${matchers}} == 1`;

const POD_INFO = byPod('kube_pod_info', ', node, created_by_kind, created_by_name');
const PODS = {
  pod: `${POD_INFO} * on (namespace, pod) group_left () ${byPod('kube_pod_created')} or ${POD_INFO} * 0`,
  notReady: byPod(
    'kube_pod_info unless on (namespace, pod) kube_pod_status_ready{condition="true"} == 1',
  ),
  phase: byPod('kube_pod_status_phase{phase!="Running"} == 1', ', phase'),
  podReason: byPod('kube_pod_status_reason == 1', ', reason'),
  unschedulable: byPod('kube_pod_status_unschedulable == 1'),
  deletion: byPod('kube_pod_deletion_timestamp'),
  containerCount: `count by (namespace, pod) (${byContainer('kube_pod_container_status_ready')}) > 1`,
  containerNotReady: byContainer('kube_pod_container_status_ready == 0'),
  restarts: containers('status_restarts_total > 0'),
  waiting: containers('status_waiting_reason == 1', ', reason'),
  terminated: containers('status_terminated_reason{reason!="Completed"} == 1', ', reason'),
  lastReason: containers('status_last_terminated_reason == 1', ', reason'),
  exitCode: containers('status_last_terminated_exitcode'),
};
const IMAGES = { image: containers('info', ', image, image_spec') };
const CONTAINERS = {
  completed: containers('status_terminated_reason{reason="Completed"} == 1'),
  lastTime: containers('status_last_terminated_timestamp'),
  request: containers('resource_requests', ', resource'),
  limit: containers('resource_limits', ', resource'),
  cpu: byContainer('rate(container_cpu_usage_seconds_total{container!~"|POD"}[3m])'),
  memory: byContainer('container_memory_working_set_bytes{container!~"|POD"}'),
};
const WORKLOADS = {
  replicaSetOwner: `max by (namespace, replicaset, owner_kind, owner_name) (kube_replicaset_owner and on (namespace, replicaset) label_replace(kube_pod_info, "replicaset", "$1", "created_by_name", "(.*)"))`,
  jobOwner: byWorkload('kube_job_owner{owner_kind="CronJob"}', ', owner_kind, owner_name'),
  desired: byWorkload(
    'kube_deployment_spec_replicas or kube_statefulset_replicas or kube_daemonset_status_desired_number_scheduled',
  ),
  ready: byWorkload(
    'kube_deployment_status_replicas_ready or kube_statefulset_status_replicas_ready or kube_daemonset_status_number_ready',
  ),
  updated: byWorkload(
    'kube_deployment_status_replicas_updated or kube_statefulset_status_replicas_updated or kube_daemonset_status_updated_number_scheduled',
  ),
  stuck: byWorkload(
    'kube_deployment_status_condition{condition="Progressing", status="false"} == 1',
  ),
  cronJob: byWorkload('kube_cronjob_info', ', schedule'),
  suspended: byWorkload('kube_cronjob_spec_suspend == 1'),
  job: byWorkload('kube_job_created or kube_job_info * 0'),
  jobFailed: byWorkload('kube_job_failed{condition="true"} == 1'),
  jobReason: byWorkload('kube_job_status_failed{reason!=""} > 0', ', reason'),
  jobComplete: byWorkload('kube_job_complete{condition="true"} == 1'),
};
const NODES = {
  node: 'max by (node, kubelet_version) (kube_node_info)',
  condition: 'max by (node, condition, status) (kube_node_status_condition == 1)',
  cordoned: 'max by (node) (kube_node_spec_unschedulable == 1)',
  allocatable: 'max by (node, resource) (kube_node_status_allocatable{resource=~"cpu|memory"})',
  requested: `sum by (node, resource) (${unfinished(byContainer('kube_pod_container_resource_requests{resource=~"cpu|memory"}', ', node, resource'))})`,
};
// kube-state-metrics has no equivalent.
const MESSAGES = {
  message:
    'max by (namespace, pod, container, deployment, node, message) (belfry_kube_status_message{message!=""})',
};
const COLLECTION = { unavailable: 'max by (resource) (belfry_kubernetes_state_up) == 0' };

/** The value of each sample's label `field`. */
export type Field = keyof (typeof PODS &
  typeof IMAGES &
  typeof CONTAINERS &
  typeof WORKLOADS &
  typeof NODES &
  typeof MESSAGES &
  typeof COLLECTION);

export function stateQuery({ namespace, node, workload, pod }: Scope): string {
  const equal = (name: string, value?: string) =>
      value ? [{ name, op: '=', value } as const] : [],
    select = (fields: Record<string, string>, matchers: Parameters<typeof addMatchers>[1]) =>
      Object.entries(fields).map(([field, query]) =>
        tagged(addMatchers(query, matchers), 'field', field),
      ),
    inNamespace = equal('namespace', namespace),
    ofPod = [...inNamespace, ...equal('pod', pod)],
    prefix = `${escapeRegex(workload?.slice(0, POD_PREFIX_LENGTH) ?? '')}.*`;
  return [
    select(COLLECTION, []),
    namespace ? [] : select(NODES, []),
    select(MESSAGES, ofPod),
    select(WORKLOADS, inNamespace),
    pod ? select({ ...IMAGES, ...CONTAINERS }, ofPod) : [],
    workload ? select(IMAGES, [...inNamespace, { name: 'pod', op: '=~', value: prefix }]) : [],
    // Each `or` reads its whole left side, so the largest result comes last.
    select(PODS, (metric) => [
      ...ofPod,
      ...(metric === 'kube_pod_info' ? equal('node', node) : []),
    ]).reverse(),
  ]
    .flat()
    .join(' or ');
}

/** The total request and limit of the containers of a selector. There is no total limit unless each has one. */
export function allocationQueries(
  resource: string,
  selector: string,
): { request: string; limit: string } {
  const matchers = selector.slice(1, -1),
    active = (series: string): string => unfinished(byContainer(series), `, ${matchers}`),
    [requests, limits] = ['requests', 'limits'].map((name) =>
      active(`kube_pod_container_resource_${name}{resource=${quote(resource)}, ${matchers}}`),
    );
  return {
    request: `sum(${requests})`,
    limit: `sum(${limits}) unless count(${active(`kube_pod_container_info${selector}`)} unless (${limits}))`,
  };
}
