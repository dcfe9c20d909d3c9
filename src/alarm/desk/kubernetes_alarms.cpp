#include "alarm/desk/kubernetes_alarms.h"

#include "alarm/desk/kubernetes_evidence.h"
#include "model/kubernetes_identity.h"

#include <deque>

// An alarm's labels name only the workload, so that it outlives its pods. Its templates look up one failing pod for the
// details. In the queries below, <scope> stands for the matchers of the alarm's namespace, <pods> for its pods, and
// <one> for the matchers of the example.

namespace belfry::alarm {
namespace {

constexpr int64_t KUBE_MINUTE_MS = 60'000;
constexpr int64_t KUBE_INTERVAL_MS = 30'000;
constexpr int64_t POD_REPLACEMENT_MS = 180'000;  // until a replacement pod fails in the same way

std::string substituted(std::string text, std::string_view from, const std::string& to) {
    for (size_t at = 0; (at = text.find(from, at)) != text.npos; at += to.size())
        text.replace(at, from.size(), to);
    return text;
}

/// A selector for containers and init containers.
std::string container_metric(const std::string& suffix, const std::string& matchers = "<scope>") {
    return "{__name__=~'kube_pod_(init_)?container_" + suffix + "'," + matchers + "}";
}

/// The number of failing pods per workload, by the rule of `model::workload_of_controller`. A pod without a workload
/// keeps its `pod` label. The UID separates a StatefulSet's pod from its predecessor.
std::string failing_pods_by_workload(const std::string& pods, const std::string& failing) {
    const std::string unscoped = substituted(substituted(failing, ",<scope>", ""), "{<scope>}", "");
    return "count by (cluster, namespace, workload, pod) (label_replace(label_replace(label_join("
           "group by (cluster, namespace, pod, created_by_kind, created_by_name) (" +
           pods + " and on (namespace, pod, uid) (" + unscoped +
           ")), 'owner', '/', 'created_by_kind', 'created_by_name', 'pod'), 'workload', '$1$2$3', 'owner', "
           "'(?:(?:Node|<none>)/.*|ReplicaSet/(.+)-.+|Job/(.+)" +
           std::string(model::CRON_JOB_SUFFIX) + "|.+/(.+))/.+'), 'pod', '', 'workload', '.+')) > 0";
}

std::string as_workload(const std::string& query, const std::string& label, const std::string& pattern = "(.+)") {
    return "label_replace(" + query + ", 'workload', '$1', '" + label + "', '" + pattern + "')";
}

/// A template that renders `body` with the query's first sample, if there is one.
std::string with_sample(std::string query, const std::string& body) {
    for (const std::string name : {"scope", "pods", "one"})
        query = substituted(std::move(query), "<" + name + ">", "` $" + name + " `");
    return "{{ with print `" + query + "` | query | sortByLabel `pod` }}{{ with first . }}" + body +
           "{{ end }}{{ end }}";
}

/// Likewise for one of the alarm's pods or containers, which becomes <one>.
std::string with_example(const std::string& query, const std::string& body) {
    return with_sample("(" + query + ") and on (pod, uid) (<pods>)",
                       "{{ $one := printf `namespace=%q,pod=%q,uid=%q,container=%q` .Labels.namespace .Labels.pod "
                       ".Labels.uid .Labels.container }}" +
                           body);
}

constexpr const char* DEFINE_SCOPE =
    "{{ $scope := printf `cluster=%q,namespace=%q` $labels.cluster $labels.namespace }}";

std::string define_pods() {
    return std::string(DEFINE_SCOPE) +
           "{{ $pods := printf `kube_pod_info{%s,pod=%q}` $scope $labels.pod }}{{ with $labels.workload }}"
           "{{ $pods = printf `kube_pod_info{%s,created_by_kind='ReplicaSet',created_by_name=~'%s-[^-]+'} or "
           "kube_pod_info{%s,created_by_name=~'%s(" +
           std::string(model::CRON_JOB_SUFFIX) + ")?'}` $scope . $scope . }}{{ end }}";
}

constexpr const char* WORKLOAD_NAME = "{{ $labels.namespace }}/{{ or $labels.workload $labels.pod }}";
constexpr const char* POD_COUNT = "{{ if gt $value 1.0 }} ({{ $value }} pods){{ end }}";
constexpr const char* CONTAINER_NAME =
    "container {{ .Labels.container }}{{ if $labels.workload }} in {{ .Labels.pod }}{{ end }}";
constexpr const char* WORKLOAD_PAGE =
    "{{ with $labels.workload }}/workloads/{{ . }}{{ else }}/pods/{{ $labels.pod }}{{ end }}?ns={{ $labels.namespace "
    "}}";
// A Job retries by design, and has an alarm of its own.
constexpr const char* PODS_EXCEPT_JOBS = "kube_pod_info{created_by_kind!='Job'}";

/// A template for why a workload lacks ready pods.
std::string unready_reason() {
    return with_example(container_metric("status_waiting_reason", "reason!='PodInitializing',<scope>") +
                            " > 0 or on (pod) kube_pod_status_ready{condition='true',<scope>} == 0"
                            " unless on (pod) kube_pod_status_phase{phase=~'Failed|Succeeded',<scope>} > 0",
                        ": pod {{ .Labels.pod }} is not ready{{ with .Labels.reason }} ({{ . }}){{ end }}" +
                            with_sample("belfry_kube_status_message{<one>}", ": {{ .Labels.message }}")) +
           "{{ $one := printf `deployment=%q` $labels.workload }}" +
           with_sample("belfry_kube_status_message{<scope>,<one>}", ": {{ .Labels.message }}");
}

class KubernetesAlarms {
  public:
    KubernetesAlarms() {
        all_ = {crash_loop(),  oom_kill(), image_pull(), unschedulable(), rollout(),
                unavailable(), job(),      node(),       volume()};
        for (ReadyMade& entry : all_) {
            entry.watches = Watches::kubernetes;
            entry.interval_ms = KUBE_INTERVAL_MS;
        }
    }
    [[nodiscard]] std::span<const ReadyMade> all() const { return all_; }

  private:
    std::string_view keep(std::string text) { return texts_.emplace_back(std::move(text)); }

    ReadyMade crash_loop() {
        // Two minutes of backoff in total. That ignores a few crashes at startup, and lasts until the container has run
        // for ten minutes, when the kubelet also resets its backoff.
        const std::string failing = "sum_over_time(" +
                                    container_metric("status_waiting_reason", "reason='CrashLoopBackOff',<scope>") +
                                    "[12m:10s]) >= 12";
        const std::string why =
            std::string(": ") + CONTAINER_NAME + " exited" +
            with_sample(container_metric("status_last_terminated_exitcode", "<one>"), " with code {{ .Value }}") +
            with_sample(container_metric("status_last_terminated_reason", "reason!='Error',<one>") + " > 0",
                        " ({{ .Labels.reason }})") +
            with_sample(container_metric("status_restarts_total", "<one>"), " after {{ .Value }} restarts");
        return {.key = "kube_crash_loop",
                .name = "Pod is crash looping",
                .expression = keep(failing_pods_by_workload(PODS_EXCEPT_JOBS, failing)),
                .severity = model::Severity::high,
                .summary =
                    keep(define_pods() + WORKLOAD_NAME + " is crash looping" + POD_COUNT + with_example(failing, why)),
                .what_to_do =
                    "Read the container's last log lines (`kubectl logs --previous`), and check its events for "
                    "failed liveness probes. If a rollout caused this, roll it back.",
                .keep_firing_for_ms = POD_REPLACEMENT_MS + 2 * KUBE_MINUTE_MS,
                .covered_by = "kube_oom kube_unavailable",
                .page = WORKLOAD_PAGE};
    }

    ReadyMade oom_kill() {
        // The reason of the last termination stays for the life of the pod, so the kill must also be recent.
        const std::string failing = container_metric("status_(last_)?terminated_reason", "reason='OOMKilled',<scope>") +
                                    " > 0 and on (namespace, pod, container) (changes(" +
                                    container_metric("status_restarts_total") +
                                    "[12m]) > 0 or resets(kube_pod_container_status_running{<scope>}[12m]) > 0)";
        const std::string why = std::string(": ") + CONTAINER_NAME + " was OOM-killed" +
                                with_sample(container_metric("resource_limits", "resource='memory',<one>"),
                                            "; its limit is {{ .Value | humanize1024 }}B");
        return {.key = "kube_oom",
                .name = "Container was OOM-killed",
                .expression = keep(failing_pods_by_workload(PODS_EXCEPT_JOBS, failing)),
                .severity = model::Severity::high,
                .summary =
                    keep(define_pods() + WORKLOAD_NAME + " ran out of memory" + POD_COUNT + with_example(failing, why)),
                .what_to_do =
                    "Raise the container's memory limit, or fix the leak if its usage keeps growing. If it has "
                    "no limit, the node ran out of memory.",
                .keep_firing_for_ms = POD_REPLACEMENT_MS,
                .covered_by = "kube_crash_loop kube_unavailable",
                .page = WORKLOAD_PAGE};
    }

    ReadyMade image_pull() {
        const std::string failing =
            container_metric("status_waiting_reason",
                             "reason=~'ErrImage.*|ImagePullBackOff|InvalidImageName|RegistryUnavailable',<scope>") +
            " > 0";
        const std::string image =
            with_sample(container_metric("info", "<one>"), " {{ or .Labels.image_spec .Labels.image }}");
        // Before Kubernetes 1.32, the message during the backoff omits the registry's error.
        const std::string error = with_sample(
            "last_over_time(belfry_kube_status_message{<one>,reason='ErrImagePull'}[10m]) or on () "
            "belfry_kube_status_message{<one>}",
            ": {{ .Labels.message }}");
        return {
            .key = "kube_image_pull",
            .name = "Image pull is failing",
            .expression = keep(failing_pods_by_workload("kube_pod_info", failing)),
            .severity = model::Severity::high,
            .for_ms = 2 * KUBE_MINUTE_MS,
            .summary = keep(define_pods() + WORKLOAD_NAME + " cannot pull its image" + with_example(failing, image) +
                            POD_COUNT),
            .what_to_do =
                "Check the image's name and tag, the pod's imagePullSecrets, and the node's access to the registry.",
            .keep_firing_for_ms = KUBE_MINUTE_MS,
            .covered_by = "kube_unavailable",
            .page = WORKLOAD_PAGE,
            .details = keep(define_pods() +
                            with_example(failing, std::string("{{ .Labels.reason }} for ") + CONTAINER_NAME + error))};
    }

    ReadyMade unschedulable() {
        // The offset ignores a succession of pods that each wait briefly, as in a rollout that needs new nodes.
        const std::string failing =
            "kube_pod_status_unschedulable > 0 and on (namespace, pod, uid) kube_pod_status_unschedulable offset 2m > "
            "0 "
            "unless on (namespace, pod) belfry_kube_status_message{reason='SchedulingGated'}";
        const std::string why =
            with_example("belfry_kube_status_message{<scope>,container=''}",
                         ": {{ reReplaceAll ` (no new claims|preemption:).*` `` .Labels.message }}");
        return {
            .key = "kube_unschedulable",
            .name = "Pod is unschedulable",
            .expression = keep(failing_pods_by_workload("kube_pod_info", failing)),
            .severity = model::Severity::high,
            .for_ms = 3 * KUBE_MINUTE_MS,
            .summary = keep(define_pods() + WORKLOAD_NAME + " cannot be scheduled" + POD_COUNT + why),
            .what_to_do =
                "Add capacity, or correct the pod's resource requests, node selector, tolerations or volume claims.",
            .keep_firing_for_ms = POD_REPLACEMENT_MS,
            .covered_by = "kube_unavailable kube_node host_down",
            .page = WORKLOAD_PAGE};
    }

    ReadyMade rollout() {
        // Only Deployments have a progress deadline; the others get its default. They must also lack a ready pod, because
        // a partition or the OnDelete strategy pauses a rollout on purpose.
        const auto stalled = [](const std::string& desired, const std::string& ready, const std::string& updated,
                                const std::string& is_updating) {
            return "max_over_time(" + ready + "[10m]) < " + desired + " and " + ready + " offset 10m < " + desired +
                   " offset 10m and changes(" + updated + "[10m]) == 0 and ignoring (revision) (" + ready +
                   " == 0 or " + is_updating + ")";
        };
        const std::string stateful_sets =
            stalled("kube_statefulset_replicas", "kube_statefulset_status_replicas_ready",
                    "kube_statefulset_status_replicas_updated",
                    "kube_statefulset_status_update_revision unless kube_statefulset_status_current_revision");
        const std::string desired = "kube_daemonset_status_desired_number_scheduled";
        const std::string updated = "kube_daemonset_status_updated_number_scheduled";
        const std::string daemon_sets =
            stalled(desired, "kube_daemonset_status_number_available", updated, updated + " < " + desired);
        return {.key = "kube_rollout",
                .name = "Rollout is stuck",
                .expression =
                    keep("count by (cluster, namespace, workload) (" +
                         as_workload("kube_deployment_status_condition{condition='Progressing',status='false'} > 0",
                                     "deployment") +
                         " or " + as_workload(stateful_sets, "statefulset") + " or " +
                         as_workload(daemon_sets, "daemonset") + ") > 0"),
                .for_ms = KUBE_MINUTE_MS,
                .summary = keep(define_pods() + "The rollout of " + WORKLOAD_NAME + " is stuck" + unready_reason()),
                .what_to_do =
                    "Check the new pods' events, logs and readiness probes, or roll back with `kubectl rollout undo`.",
                .keep_firing_for_ms = KUBE_MINUTE_MS,
                .covered_by =
                    "kube_crash_loop kube_oom kube_image_pull kube_unschedulable kube_unavailable kube_node host_down",
                .page = WORKLOAD_PAGE};
    }

    ReadyMade unavailable() {
        // These failures have alarms of their own, which get three more minutes to fire first.
        const std::string diagnosed = failing_pods_by_workload(
            PODS_EXCEPT_JOBS, "kube_pod_status_unschedulable > 0 or " +
                                  container_metric("status_waiting_reason", "reason=~'.*BackOff|ErrImage.*'") + " > 0");
        std::string down;
        std::string just_ready;
        const auto add = [&](const std::string& kind, const std::string& desired_suffix,
                             const std::string& ready_suffix) {
            const std::string desired = "kube_" + kind + desired_suffix;
            const std::string ready = "kube_" + kind + ready_suffix;
            const std::string separator = down.empty() ? "" : " or ";
            // A new workload has until after its progress deadline to become ready.
            down += separator + as_workload(desired + " > 0 and " + ready + " == 0 and (max_over_time(" + ready +
                                                "[15m]) > 0 or " + desired + " offset 14m > 0)",
                                            kind);
            just_ready += separator + as_workload("max_over_time(" + ready + "[3m]) > 0", kind);
        };
        add("deployment", "_spec_replicas", "_status_replicas_ready");
        add("statefulset", "_replicas", "_status_replicas_ready");
        add("daemonset", "_status_desired_number_scheduled", "_status_number_ready");
        const std::string workload = " (cluster, namespace, workload) (";
        return {.key = "kube_unavailable",
                .name = "Workload is unavailable",
                .expression = keep("count by" + workload + "(" + down + ") unless on" + workload + diagnosed +
                                   " and on" + workload + just_ready + "))) > 0"),
                .severity = model::Severity::high,
                .for_ms = 4 * KUBE_MINUTE_MS,
                .summary = keep(define_pods() + WORKLOAD_NAME + " has no ready replicas" + unready_reason()),
                .what_to_do =
                    "Check the pods' events for failed readiness probes and volume mounts, then their logs and "
                    "dependencies.",
                .keep_firing_for_ms = KUBE_MINUTE_MS,
                .covered_by =
                    "kube_crash_loop kube_oom kube_image_pull kube_unschedulable kube_rollout kube_node host_down",
                .page = WORKLOAD_PAGE};
    }

    ReadyMade job() {
        const std::string suffix = "(" + std::string(model::CRON_JOB_SUFFIX) + ")?";
        const std::string if_failed = " and on (cluster, namespace, job_name) kube_job_failed{condition='true'} > 0";
        // The Job's pods may be deleted when it fails.
        const std::string exit =
            with_example("last_over_time(belfry_kube_status_message{<scope>,container!=''}[10m])",
                         "; container {{ .Labels.container }}: {{ .Labels.message }} ({{ .Labels.reason }})");
        const std::string why =
            "{{ $one := printf `job_name=~'%s" + suffix + "'` $labels.workload }}" +
            with_sample(
                "topk(1, kube_job_created{<scope>,<one>}" + if_failed + ")",
                "{{ if ne .Labels.job_name $labels.workload }} in run {{ .Labels.job_name }}{{ end }}"
                "{{ $one = printf `%q` .Labels.job_name }}"
                "{{ $pods := printf `last_over_time(kube_pod_info{%s,created_by_name=%s}[10m])` $scope $one }}" +
                    with_sample("kube_job_status_failed{<scope>,job_name=<one>,reason!=''} > 0",
                                ": {{ .Labels.reason }}") +
                    exit);
        return {.key = "kube_job",
                .name = "Job has failed",
                // Of a CronJob, only the newest result counts.
                .expression = keep(
                    "count by (cluster, namespace, workload) (topk by (cluster, namespace, workload) (1, " +
                    as_workload("kube_job_created" + if_failed, "job_name", "(.+?)" + suffix) + " or " +
                    as_workload("kube_cronjob_status_last_successful_time", "cronjob") + ")" + if_failed + ") > 0"),
                .summary = keep(std::string(DEFINE_SCOPE) + "The job " + WORKLOAD_NAME + " has failed" + why),
                .what_to_do =
                    "Read the logs of its pods. This alarm resolves when the CronJob next succeeds, or when the "
                    "failed Job is deleted.",
                .keep_firing_for_ms = KUBE_MINUTE_MS,
                .page = WORKLOAD_PAGE};
    }

    ReadyMade node() {
        const std::string ready = "kube_node_status_condition{condition='Ready',status='true'}";
        return {.key = "kube_node",
                .name = "Node is not ready",
                // Except for nodes that are cordoned, being scaled down, or joining.
                .expression =
                    keep("max by (cluster, node) (" + ready + " unless on (cluster, node) (" + DRAINING_NODES_QUERY +
                         " or time() - kube_node_created < 600 and on (cluster, node) max_over_time(" + ready +
                         "[10m]) == 0)) < 1"),
                .severity = model::Severity::critical,
                .for_ms = 2 * KUBE_MINUTE_MS,
                .summary =
                    keep("{{ $one := printf `cluster=%q,node=%q` $labels.cluster $labels.node }}"
                         "Node {{ $labels.node }} is not ready" +
                         with_sample("belfry_kube_status_message{<one>}", ": {{ or .Labels.message .Labels.reason }}")),
                .what_to_do =
                    "Check the machine, its network, the kubelet (`journalctl -u kubelet`) and the container "
                    "runtime. If the machine is gone, delete the Node.",
                .keep_firing_for_ms = KUBE_MINUTE_MS,
                .covered_by = "host_down",
                .page = "/hosts/{{ $labels.node }}"};
    }

    ReadyMade volume() {
        return {.key = "kube_volume",
                .name = "Persistent volume is nearly full",
                // The kubelet reports only mounted volumes, so the window bridges the replacement of a pod.
                .expression =
                    "max by (cluster, namespace, persistentvolumeclaim) ("
                    "last_over_time(kubelet_volume_stats_available_bytes[15m]) / "
                    "last_over_time(kubelet_volume_stats_capacity_bytes[15m]) "
                    "unless on (cluster, namespace, persistentvolumeclaim) "
                    "kube_persistentvolumeclaim_access_mode{access_mode='ReadOnlyMany'} > 0) < 0.1",
                .severity = model::Severity::high,
                .for_ms = KUBE_MINUTE_MS,
                .summary = keep(std::string(DEFINE_SCOPE) +
                                "{{ $one := printf `persistentvolumeclaim=%q` $labels.persistentvolumeclaim }}"
                                "The volume {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }}" +
                                with_sample("kube_pod_spec_volumes_persistentvolumeclaims_info{<scope>,<one>}",
                                            " of pod {{ .Labels.pod }}") +
                                " has {{ $value | humanizePercentage }} free space" +
                                with_sample("kubelet_volume_stats_available_bytes{<scope>,<one>}",
                                            " ({{ .Value | humanize1024 }}B)")),
                .what_to_do =
                    "Delete unneeded data, or raise the claim's storage request if its StorageClass allows expansion.",
                .keep_firing_for_ms = 2 * KUBE_MINUTE_MS};
    }

    std::deque<std::string> texts_;
    std::vector<ReadyMade> all_;
};

}  // namespace

std::span<const ReadyMade> kubernetes_alarms() {
    static const KubernetesAlarms alarms;
    return alarms.all();
}

}  // namespace belfry::alarm
