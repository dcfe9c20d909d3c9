#include "ingest/kubernetes/state_table.h"

namespace belfry::ingest::kubernetes {
namespace {

constexpr std::string_view STATUS_MESSAGE = "belfry_kube_status_message";
constexpr std::string_view CREATED_FIELD = "metadata.creationTimestamp";
constexpr std::string_view OWNER_LABELS = "owner_kind=kind owner_name=name owner_is_controller=controller|false";
constexpr std::string_view WAITING_LABELS = "container=name reason=state.waiting.reason message=state.waiting.message";
constexpr std::string_view CONTAINER_STATUSES = "status.containerStatuses";
constexpr std::string_view INIT_STATUSES = "status.initContainerStatuses";
constexpr std::string_view CONDITION_STATES = "condition=true,false,unknown";
constexpr std::string_view STATUS_STATES = "status=true,false,unknown";

constexpr StateMetric POD_STATE[] = {
    {"kube_pod_info", StateValue::info, "",
     "node=spec.nodeName host_ip=status.hostIP pod_ip=status.podIP host_network=spec.hostNetwork|false "
     "priority_class=spec.priorityClassName created_by_kind=metadata.ownerReferences[controller=true].kind "
     "created_by_name=metadata.ownerReferences[controller=true].name"},
    {"kube_pod_created", StateValue::number, CREATED_FIELD},
    {"kube_pod_owner", StateValue::owners, "metadata.ownerReferences", OWNER_LABELS},
    {"kube_pod_deletion_timestamp", StateValue::number, "metadata.deletionTimestamp"},
    {"kube_pod_status_phase", StateValue::states, "status.phase", "", "",
     "phase=Pending,Running,Succeeded,Failed,Unknown"},
    {"kube_pod_status_ready", StateValue::states, "status.conditions[type=Ready].status", "", "", CONDITION_STATES},
    {"kube_pod_status_unschedulable", StateValue::info, "status.conditions[reason=Unschedulable]"},
    // Only for unscheduled pods, whose condition has a reason. That saves three series per running pod.
    {"kube_pod_status_scheduled", StateValue::info, "status.conditions[type=PodScheduled].reason", "condition=|false"},
    // These two omit the series with the value 0, of which each pod would have seven or more.
    {"kube_pod_status_reason", StateValue::info, "status.reason", "reason=status.reason"},
    {"kube_pod_status_qos_class", StateValue::info, "status.qosClass", "qos_class=status.qosClass"},
    {"kube_pod_spec_volumes_persistentvolumeclaims_info", StateValue::info, "persistentVolumeClaim",
     "volume=name persistentvolumeclaim=persistentVolumeClaim.claimName", "spec.volumes"},
    {"kube_pod_container_resource_requests", StateValue::resources, "resources.requests",
     "container=name node=/spec.nodeName", "spec.containers"},
    {"kube_pod_container_resource_limits", StateValue::resources, "resources.limits",
     "container=name node=/spec.nodeName", "spec.containers"},
    {"kube_pod_container_status_running", StateValue::count, "state.running", "container=name", CONTAINER_STATUSES},
    {"kube_pod_container_status_waiting", StateValue::count, "state.waiting", "container=name", CONTAINER_STATUSES},
    {"kube_pod_container_status_terminated", StateValue::count, "state.terminated", "container=name",
     CONTAINER_STATUSES},
    {"kube_pod_container_info", StateValue::info, "",
     "container=name image=image image_id=imageID container_id=containerID image_spec=/spec.containers[name=@].image",
     CONTAINER_STATUSES},
    {"kube_pod_container_status_ready", StateValue::count, "ready", "container=name", CONTAINER_STATUSES},
    {"kube_pod_container_status_restarts_total", StateValue::count, "restartCount", "container=name",
     CONTAINER_STATUSES},
    {"kube_pod_container_status_waiting_reason", StateValue::info, "state.waiting.reason",
     "container=name reason=state.waiting.reason", CONTAINER_STATUSES},
    {"kube_pod_container_status_terminated_reason", StateValue::info, "state.terminated.reason",
     "container=name reason=state.terminated.reason", CONTAINER_STATUSES},
    {"kube_pod_container_status_last_terminated_reason", StateValue::info, "lastState.terminated.reason",
     "container=name reason=lastState.terminated.reason", CONTAINER_STATUSES},
    {"kube_pod_container_status_last_terminated_exitcode", StateValue::number, "lastState.terminated.exitCode",
     "container=name", CONTAINER_STATUSES},
    {"kube_pod_container_status_last_terminated_timestamp", StateValue::number, "lastState.terminated.finishedAt",
     "container=name", CONTAINER_STATUSES},
    {"kube_pod_init_container_info", StateValue::info, "",
     "container=name image=image image_id=imageID container_id=containerID "
     "image_spec=/spec.initContainers[name=@].image",
     INIT_STATUSES},
    {"kube_pod_init_container_status_ready", StateValue::count, "ready", "container=name", INIT_STATUSES},
    {"kube_pod_init_container_status_restarts_total", StateValue::count, "restartCount", "container=name",
     INIT_STATUSES},
    {"kube_pod_init_container_status_waiting_reason", StateValue::info, "state.waiting.reason",
     "container=name reason=state.waiting.reason", INIT_STATUSES},
    {"kube_pod_init_container_status_terminated_reason", StateValue::info, "state.terminated.reason",
     "container=name reason=state.terminated.reason", INIT_STATUSES},
    {"kube_pod_init_container_status_last_terminated_reason", StateValue::info, "lastState.terminated.reason",
     "container=name reason=lastState.terminated.reason", INIT_STATUSES},
    {"kube_pod_init_container_status_last_terminated_exitcode", StateValue::number, "lastState.terminated.exitCode",
     "container=name", INIT_STATUSES},
    {"kube_pod_init_container_status_last_terminated_timestamp", StateValue::number, "lastState.terminated.finishedAt",
     "container=name", INIT_STATUSES},
    {STATUS_MESSAGE, StateValue::message, "state.waiting.reason", WAITING_LABELS, CONTAINER_STATUSES,
     "CrashLoopBackOff"},
    {STATUS_MESSAGE, StateValue::message, "state.terminated.exitCode", "container=name reason=state.terminated.reason",
     CONTAINER_STATUSES, "0"},
    {STATUS_MESSAGE, StateValue::message, "state.waiting.reason", WAITING_LABELS, INIT_STATUSES, "CrashLoopBackOff"},
    {STATUS_MESSAGE, StateValue::message, "state.terminated.exitCode", "container=name reason=state.terminated.reason",
     INIT_STATUSES, "0"},
    {STATUS_MESSAGE, StateValue::message, "status.conditions[type=PodScheduled].status",
     "reason=status.conditions[type=PodScheduled].reason message=status.conditions[type=PodScheduled].message", "",
     "True"},
};

constexpr StateMetric NODE_STATE[] = {
    {"kube_node_info", StateValue::info, "",
     "kernel_version=status.nodeInfo.kernelVersion os_image=status.nodeInfo.osImage "
     "container_runtime_version=status.nodeInfo.containerRuntimeVersion kubelet_version=status.nodeInfo.kubeletVersion "
     "system_uuid=status.nodeInfo.systemUUID provider_id=spec.providerID pod_cidr=spec.podCIDR "
     "internal_ip=status.addresses[type=InternalIP].address"},
    {"kube_node_created", StateValue::number, CREATED_FIELD},
    {"kube_node_status_condition", StateValue::states, "status", "condition=type", "status.conditions", STATUS_STATES},
    {"kube_node_deletion_timestamp", StateValue::number, "metadata.deletionTimestamp"},
    {"kube_node_role", StateValue::node_roles, "metadata.labels"},
    {"kube_node_spec_unschedulable", StateValue::count, "spec.unschedulable"},
    {"kube_node_spec_taint", StateValue::info, "", "key=key value=value effect=effect", "spec.taints"},
    {"kube_node_status_capacity", StateValue::resources, "status.capacity"},
    {"kube_node_status_allocatable", StateValue::resources, "status.allocatable"},
    {STATUS_MESSAGE, StateValue::message, "status.conditions[type=Ready].status",
     "reason=status.conditions[type=Ready].reason message=status.conditions[type=Ready].message", "", "True"},
};

constexpr StateMetric NAME_SPACE_STATE[] = {
    {"kube_namespace_status_phase", StateValue::states, "status.phase", "", "", "phase=Active,Terminating"},
    {"kube_namespace_created", StateValue::number, CREATED_FIELD},
};

constexpr StateMetric DEPLOYMENT_STATE[] = {
    {"kube_deployment_spec_replicas", StateValue::count, "spec.replicas"},
    {"kube_deployment_spec_paused", StateValue::count, "spec.paused"},
    {"kube_deployment_created", StateValue::number, CREATED_FIELD},
    {"kube_deployment_metadata_generation", StateValue::count, "metadata.generation"},
    {"kube_deployment_status_observed_generation", StateValue::count, "status.observedGeneration"},
    {"kube_deployment_status_replicas", StateValue::count, "status.replicas"},
    {"kube_deployment_status_replicas_ready", StateValue::count, "status.readyReplicas"},
    {"kube_deployment_status_replicas_available", StateValue::count, "status.availableReplicas"},
    {"kube_deployment_status_replicas_unavailable", StateValue::count, "status.unavailableReplicas"},
    {"kube_deployment_status_replicas_updated", StateValue::count, "status.updatedReplicas"},
    {"kube_deployment_status_condition", StateValue::states, "status", "condition=type reason=reason",
     "status.conditions", STATUS_STATES},
    {STATUS_MESSAGE, StateValue::message, "status.conditions[type=ReplicaFailure].status",
     "reason=status.conditions[type=ReplicaFailure].reason message=status.conditions[type=ReplicaFailure].message", "",
     "False"},
};

constexpr StateMetric REPLICA_SET_STATE[] = {
    {"kube_replicaset_owner", StateValue::owners, "metadata.ownerReferences", OWNER_LABELS},
    {"kube_replicaset_spec_replicas", StateValue::count, "spec.replicas"},
    {"kube_replicaset_status_ready_replicas", StateValue::count, "status.readyReplicas"},
};

constexpr StateMetric STATEFUL_SET_STATE[] = {
    {"kube_statefulset_replicas", StateValue::count, "spec.replicas"},
    {"kube_statefulset_created", StateValue::number, CREATED_FIELD},
    {"kube_statefulset_metadata_generation", StateValue::count, "metadata.generation"},
    {"kube_statefulset_status_observed_generation", StateValue::count, "status.observedGeneration"},
    {"kube_statefulset_status_replicas", StateValue::count, "status.replicas"},
    {"kube_statefulset_status_replicas_ready", StateValue::count, "status.readyReplicas"},
    {"kube_statefulset_status_replicas_available", StateValue::count, "status.availableReplicas"},
    {"kube_statefulset_status_replicas_current", StateValue::count, "status.currentReplicas"},
    {"kube_statefulset_status_replicas_updated", StateValue::count, "status.updatedReplicas"},
    {"kube_statefulset_status_current_revision", StateValue::info, "", "revision=status.currentRevision"},
    {"kube_statefulset_status_update_revision", StateValue::info, "", "revision=status.updateRevision"},
};

constexpr StateMetric DAEMON_SET_STATE[] = {
    {"kube_daemonset_status_desired_number_scheduled", StateValue::count, "status.desiredNumberScheduled"},
    {"kube_daemonset_status_current_number_scheduled", StateValue::count, "status.currentNumberScheduled"},
    {"kube_daemonset_status_updated_number_scheduled", StateValue::count, "status.updatedNumberScheduled"},
    {"kube_daemonset_status_number_available", StateValue::count, "status.numberAvailable"},
    {"kube_daemonset_status_number_unavailable", StateValue::count, "status.numberUnavailable"},
    {"kube_daemonset_status_number_misscheduled", StateValue::count, "status.numberMisscheduled"},
    {"kube_daemonset_status_number_ready", StateValue::count, "status.numberReady"},
    {"kube_daemonset_created", StateValue::number, CREATED_FIELD},
    {"kube_daemonset_metadata_generation", StateValue::count, "metadata.generation"},
    {"kube_daemonset_status_observed_generation", StateValue::count, "status.observedGeneration"},
};

constexpr StateMetric JOB_STATE[] = {
    {"kube_job_info", StateValue::info},
    {"kube_job_created", StateValue::number, CREATED_FIELD},
    {"kube_job_owner", StateValue::owners, "metadata.ownerReferences", OWNER_LABELS},
    {"kube_job_status_active", StateValue::count, "status.active"},
    {"kube_job_status_succeeded", StateValue::count, "status.succeeded"},
    {"kube_job_status_failed", StateValue::count, "status.failed", "reason=status.conditions[type=Failed].reason"},
    {"kube_job_status_start_time", StateValue::number, "status.startTime"},
    {"kube_job_status_completion_time", StateValue::number, "status.completionTime"},
    {"kube_job_spec_completions", StateValue::number, "spec.completions"},
    {"kube_job_complete", StateValue::states, "status.conditions[type=Complete].status", "", "", CONDITION_STATES},
    {"kube_job_failed", StateValue::states, "status.conditions[type=Failed].status", "", "", CONDITION_STATES},
};

constexpr StateMetric CRON_JOB_STATE[] = {
    {"kube_cronjob_info", StateValue::info, "",
     "schedule=spec.schedule concurrency_policy=spec.concurrencyPolicy timezone=spec.timeZone|local"},
    {"kube_cronjob_created", StateValue::number, CREATED_FIELD},
    {"kube_cronjob_status_active", StateValue::count, "status.active"},
    {"kube_cronjob_spec_suspend", StateValue::count, "spec.suspend"},
    {"kube_cronjob_status_last_schedule_time", StateValue::number, "status.lastScheduleTime"},
    {"kube_cronjob_status_last_successful_time", StateValue::number, "status.lastSuccessfulTime"},
};

constexpr StateMetric VOLUME_CLAIM_STATE[] = {
    {"kube_persistentvolumeclaim_info", StateValue::info, "",
     "storageclass=spec.storageClassName volumename=spec.volumeName volumemode=spec.volumeMode"},
    {"kube_persistentvolumeclaim_access_mode", StateValue::info, "", "access_mode=", "spec.accessModes"},
    {"kube_persistentvolumeclaim_status_phase", StateValue::states, "status.phase", "", "", "phase=Pending,Bound,Lost"},
    {"kube_persistentvolumeclaim_resource_requests_storage_bytes", StateValue::number,
     "spec.resources.requests.storage"},
    // kube-prometheus's volume alerts honor this label.
    {"kube_persistentvolumeclaim_labels", StateValue::info, "metadata.labels.excluded-from-alerts",
     "label_excluded_from_alerts=metadata.labels.excluded-from-alerts"},
};

constexpr StateMetric VOLUME_STATE[] = {
    {"kube_persistentvolume_info", StateValue::info, "",
     "storageclass=spec.storageClassName csi_driver=spec.csi.driver csi_volume_handle=spec.csi.volumeHandle "
     "reclaim_policy=spec.persistentVolumeReclaimPolicy"},
    {"kube_persistentvolume_status_phase", StateValue::states, "status.phase", "", "",
     "phase=Pending,Available,Bound,Released,Failed"},
    {"kube_persistentvolume_capacity_bytes", StateValue::number, "spec.capacity.storage"},
    {"kube_persistentvolume_claim_ref", StateValue::info, "spec.claimRef",
     "name=spec.claimRef.name claim_namespace=spec.claimRef.namespace"},
};

constexpr StateMetric AUTOSCALER_STATE[] = {
    {"kube_horizontalpodautoscaler_spec_max_replicas", StateValue::count, "spec.maxReplicas"},
    {"kube_horizontalpodautoscaler_spec_min_replicas", StateValue::number, "spec.minReplicas"},
    {"kube_horizontalpodautoscaler_info", StateValue::info, "",
     "scaletargetref_api_version=spec.scaleTargetRef.apiVersion scaletargetref_kind=spec.scaleTargetRef.kind "
     "scaletargetref_name=spec.scaleTargetRef.name"},
    {"kube_horizontalpodautoscaler_status_current_replicas", StateValue::count, "status.currentReplicas"},
    {"kube_horizontalpodautoscaler_status_desired_replicas", StateValue::count, "status.desiredReplicas"},
    {"kube_horizontalpodautoscaler_status_condition", StateValue::states, "status", "condition=type",
     "status.conditions", STATUS_STATES},
};

constexpr StateMetric DISRUPTION_BUDGET_STATE[] = {
    {"kube_poddisruptionbudget_status_current_healthy", StateValue::count, "status.currentHealthy"},
    {"kube_poddisruptionbudget_status_desired_healthy", StateValue::count, "status.desiredHealthy"},
    {"kube_poddisruptionbudget_status_expected_pods", StateValue::count, "status.expectedPods"},
    {"kube_poddisruptionbudget_status_pod_disruptions_allowed", StateValue::count, "status.disruptionsAllowed"},
};

constexpr StateMetric QUOTA_STATE[] = {
    {"kube_resourcequota", StateValue::quotas, "status.hard", "type=|hard"},
    {"kube_resourcequota", StateValue::quotas, "status.used", "type=|used"},
};

constexpr StateMetric SERVICE_STATE[] = {
    {"kube_service_info", StateValue::info, "",
     "cluster_ip=spec.clusterIP external_name=spec.externalName load_balancer_ip=spec.loadBalancerIP "
     "external_traffic_policy=spec.externalTrafficPolicy"},
    {"kube_service_spec_type", StateValue::info, "", "type=spec.type"},
    {"kube_service_status_load_balancer_ingress", StateValue::info, "", "ip=ip hostname=hostname",
     "status.loadBalancer.ingress"},
};

constexpr StateMetric INGRESS_STATE[] = {
    {"kube_ingress_info", StateValue::info, "", "ingressclass=spec.ingressClassName|_default"},
};

constexpr StateKind STATE_KINDS[] = {
    {Kind::pod, "pod", POD_STATE},
    {Kind::node, "node", NODE_STATE},
    {Kind::name_space, "namespace", NAME_SPACE_STATE},
    {Kind::deployment, "deployment", DEPLOYMENT_STATE},
    {Kind::replica_set, "replicaset", REPLICA_SET_STATE},
    {Kind::stateful_set, "statefulset", STATEFUL_SET_STATE},
    {Kind::daemon_set, "daemonset", DAEMON_SET_STATE},
    {Kind::job, "job_name", JOB_STATE},
    {Kind::cron_job, "cronjob", CRON_JOB_STATE},
    {Kind::volume_claim, "persistentvolumeclaim", VOLUME_CLAIM_STATE},
    {Kind::volume, "persistentvolume", VOLUME_STATE},
    {Kind::autoscaler, "horizontalpodautoscaler", AUTOSCALER_STATE},
    {Kind::disruption_budget, "poddisruptionbudget", DISRUPTION_BUDGET_STATE},
    {Kind::quota, "resourcequota", QUOTA_STATE},
    {Kind::service, "service", SERVICE_STATE},
    {Kind::ingress, "ingress", INGRESS_STATE},
};

}  // namespace

std::span<const StateKind> state_kinds() {
    return STATE_KINDS;
}

const StateKind* find_state_kind(Kind kind) {
    for (const StateKind& entry : STATE_KINDS)
        if (entry.kind == kind) return &entry;
    return nullptr;
}

}  // namespace belfry::ingest::kubernetes
