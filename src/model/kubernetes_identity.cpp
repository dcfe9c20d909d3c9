#include "model/kubernetes_identity.h"

#include <algorithm>

namespace belfry::model {

std::string_view workload_of_controller(std::string_view kind, std::string_view name) {
    if (kind.empty() || kind == "<none>" || kind == "Node") return {};
    const size_t dash = name.rfind('-');
    const std::string_view suffix = name.substr(dash + 1);
    const bool is_schedule_time =
        suffix.size() == 8 && suffix.find_first_not_of("0123456789") == suffix.npos && suffix >= "26" && suffix < "4";
    return kind == "ReplicaSet" || (kind == "Job" && is_schedule_time) ? name.substr(0, dash) : name;
}

bool is_object_state_metric(std::string_view metric) {
    constexpr std::string_view PROGRAMS[] = {"kube_state_metrics_", "kube_apiserver_", "kube_router_", "kube_vip_"};
    return metric.starts_with("kube_") &&
           std::ranges::none_of(PROGRAMS, [&](std::string_view prefix) { return metric.starts_with(prefix); });
}

EntityIdentity identify_object(std::string_view metric, std::span<const Label> labels) {
    // Without honor_labels, a scrape renames the object's labels that collide with the target's.
    const auto own = [&](std::string_view name) {
        constexpr std::string_view RENAMED = "exported_";
        std::string_view value;
        for (const Label& label : labels) {
            if (label.name.starts_with(RENAMED) && label.name.substr(RENAMED.size()) == name) return label.value;
            if (label.name == name) value = label.value;
        }
        return value;
    };
    EntityIdentity out;
    const auto keep = [&](std::string_view name) { out.add(name, own(name)); };
    for (const std::string_view name : aliases_of(EntityField::environment))
        keep(name);
    if (metric.starts_with("kube_node_") || metric == "kube_pod_info") out.add("k8s_node_name", own("node"));
    if (metric.starts_with("kube_node_")) return out;
    keep("namespace");
    if (metric.starts_with("kube_service_")) keep("service");
    if (metric.starts_with("kube_pod_")) {
        keep("pod");
        if (metric.find("_container_") != metric.npos) keep("container");
        out.add("workload", workload_of_controller(own("created_by_kind"), own("created_by_name")));
        return out;
    }
    out.add("workload", workload_of_controller("ReplicaSet", own("replicaset")));
    for (const WorkloadKind& kind : WORKLOAD_KINDS)
        if (metric.starts_with(kind.metric.substr(0, kind.metric.find('_', std::string_view("kube_").size()))))
            out.add("workload", workload_of_controller(kind.name, own(kind.label)));
    return out;
}

}  // namespace belfry::model
