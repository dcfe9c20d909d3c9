#pragma once

#include "cluster/health/node_report.h"

#include <string>
#include <vector>

namespace belfry::cluster {

// Decisions that follow from the state of all nodes. None of these functions does I/O.

struct NodeProblem {
    enum class Kind { damaged, lagging, clock_skew, settings, copying, disk_full };
    Kind kind = Kind::damaged;
    std::string text;  // continues "node 3 ..."
};
/// An unreachable node is not reported here.
[[nodiscard]] std::vector<NodeProblem> problems_of(const ClusterFacts& cluster, NodeId node);
/// A node that has been behind the leader for this long is lagging.
inline constexpr int64_t LAGGING_MS = 10'000;

/// A voter that is fitter to lead than this node, which is damaged or has a skewed clock; 0: none.
[[nodiscard]] NodeId better_leader(const ClusterFacts& cluster);

/// Whether the other reachable voters form a quorum.
[[nodiscard]] bool has_quorum_without_self(const ClusterFacts& cluster);

/// Whether all members are connected and configured with the same shared settings.
[[nodiscard]] bool settings_are_unanimous(const ClusterFacts& cluster);
/// Whether this node should restart now to apply such settings. Nodes take turns, in the order of their IDs,
/// and the leader goes last.
[[nodiscard]] bool is_next_to_apply_settings(const ClusterFacts& cluster);

/// The reachable nodes that report no damage in this store.
[[nodiscard]] std::vector<NodeId> repair_sources(const ClusterFacts& cluster, const std::string& store);
/// Whether this node may go offline for a full resync: the leader is healthy, the cluster keeps its quorum, and no damaged
/// node with a lower ID has its turn first.
[[nodiscard]] bool may_resync(const ClusterFacts& cluster);

}  // namespace belfry::cluster
