#pragma once

#include "model/entity.h"

#include <span>
#include <string_view>

// What a series of kube-state-metrics is about.

namespace belfry::model {

struct WorkloadKind {
    std::string_view name;
    std::string_view label;   // names the object in its metrics
    std::string_view metric;  // has one series per object
};
inline constexpr WorkloadKind WORKLOAD_KINDS[] = {
    {"Deployment", "deployment", "kube_deployment_spec_replicas"},
    {"StatefulSet", "statefulset", "kube_statefulset_replicas"},
    {"DaemonSet", "daemonset", "kube_daemonset_status_desired_number_scheduled"},
    {"CronJob", "cronjob", "kube_cronjob_info"},
    {"Job", "job_name", "kube_job_created"},
};

/// A CronJob appends the scheduled time in minutes since 1970 to its name. This pattern excludes dates such as 20270103.
inline constexpr std::string_view CRON_JOB_SUFFIX = "-(?:2[6-9]|3[0-9])[0-9]{6}";

/// The workload of a pod with this controller; "" for a bare or static pod. alarm/desk/kubernetes_alarms.cpp has the same
/// rule in PromQL.
[[nodiscard]] std::string_view workload_of_controller(std::string_view kind, std::string_view name);

/// Whether the metric describes a Kubernetes object instead of its sender.
[[nodiscard]] bool is_object_state_metric(std::string_view metric);

/// The object's identity, without the target labels of the exporter. It borrows the names and values.
[[nodiscard]] EntityIdentity identify_object(std::string_view metric, std::span<const Label> labels);

}  // namespace belfry::model
