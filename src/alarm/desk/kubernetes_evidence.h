#pragma once

#include "model/labels.h"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::alarm {

/// The nodes that are cordoned, or that an autoscaler is removing.
inline constexpr const char* DRAINING_NODES_QUERY =
    "kube_node_spec_unschedulable > 0 or "
    "kube_node_spec_taint{key=~'ToBeDeletedByClusterAutoscaler|karpenter.sh/disrupt.*'}";

/// Returns the labels of an instant query's series; none if it fails.
using LabelQuery = std::function<std::vector<model::Labels>(const std::string& promql)>;

/// The object state that relates a tenant's alarms to each other.
struct KubernetesEvidence {
    struct Pod {
        std::string node;
        std::string workload;
        bool is_ready = true;
    };
    bool has_state = false;                                   // false while object state is not collected
    std::map<std::pair<std::string, std::string>, Pod> pods;  // by namespace and name
    std::set<std::string> nodes;
    std::set<std::string> unready_nodes;
    std::set<std::string> draining_nodes;        // also those that were just deleted
    std::set<std::string> nodes_with_oom_kills;  // recent ones, of containers

    /// The node that an alarm or its pod is on; "" if it is on none.
    [[nodiscard]] std::string node_of(model::LabelsView alarm) const;
    /// The alarm's pod or node is not ready.
    [[nodiscard]] bool is_unready(model::LabelsView alarm) const;
    /// The alarm's namespace with its workload, or with its pod if that has none.
    [[nodiscard]] model::Labels owner_of(model::LabelsView alarm) const;
    /// The unready nodes that run the alarm's target or a pod of its workload.
    [[nodiscard]] std::set<std::string> unready_nodes_of(model::LabelsView alarm) const;
    /// Null if the labels name no known pod.
    [[nodiscard]] const Pod* pod_of(model::LabelsView alarm) const;
};

[[nodiscard]] KubernetesEvidence collect_kubernetes_evidence(const LabelQuery& query);

/// The nodes that have recently left a cluster whose other nodes are still reported.
[[nodiscard]] std::set<std::string> deleted_nodes(const LabelQuery& query);

}  // namespace belfry::alarm
