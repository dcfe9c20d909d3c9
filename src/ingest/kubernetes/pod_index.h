#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

namespace belfry::ingest::kubernetes {

/// What logs and captured rows are labeled with.
struct PodContext {
    std::string uid, name_space, name;
    std::string workload_kind, workload;             // the top-level controller, or the pod itself
    std::string service;                             // empty if no Service selects the pod
    std::map<std::string, std::string> containers;   // names by ID, without the runtime's prefix
    std::map<std::string, std::string> cluster_ips;  // the names of all Services that select the pod, by address
    bool operator==(const PodContext&) const = default;
};

/// By the UID in the node's cgroup and log paths. For a static pod, that is not the UID of its API object.
using PodIndex = std::map<std::string, PodContext, std::less<>>;

/// Returns the current pods of this node, or null while they are not known yet. Empty outside Kubernetes.
using PodSource = std::function<std::shared_ptr<const PodIndex>()>;

}  // namespace belfry::ingest::kubernetes
