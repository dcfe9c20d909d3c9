#include "cluster/health/node_health.h"

namespace belfry::cluster {
namespace {

/// Null for an unreachable node, and for a release that does not report its health.
const NodeHealth* health_in(const ClusterFacts& cluster, NodeId node) {
    const auto found = cluster.facts.find(node);
    return found == cluster.facts.end() || !found->second.health ? nullptr : &*found->second.health;
}

bool is_damaged(const ClusterFacts& cluster, NodeId node) {
    const NodeHealth* health = health_in(cluster, node);
    return health != nullptr && !health->damaged.empty();
}

bool is_caught_up(const ClusterFacts& cluster, NodeId node) {
    const NodeHealth* health = health_in(cluster, node);
    return health == nullptr ? cluster.facts.contains(node) : health->caught_up;
}

/// Its clock disagrees with those of most other reachable nodes. Of two nodes that disagree, both count as skewed.
bool has_clock_skew(const ClusterFacts& cluster, NodeId node) {
    const auto own = cluster.clock_ahead_ms.find(node);
    if (own == cluster.clock_ahead_ms.end()) return false;
    const auto disagreeing = std::ranges::count_if(cluster.clock_ahead_ms, [&](const auto& other) {
        return std::abs(other.second - own->second) > Links::CLOCK_DIFFERENCE_MS;
    });
    return 2 * static_cast<size_t>(disagreeing) > cluster.clock_ahead_ms.size() - 1;
}

/// The hash of the shared settings that the node is configured with; empty if it is unreachable.
std::string configured_settings(const ClusterFacts& cluster, NodeId node) {
    if (node == cluster.self) return cluster.configured_settings;
    const auto link = std::ranges::find(cluster.links, node, &LinkState::node);
    return link != cluster.links.end() && link->open ? link->greeting.shared_keys : "";
}

/// Lower is better. A leader with a skewed clock rejects writes, which is worse than incomplete query results.
int unfitness(const ClusterFacts& cluster, NodeId node) {
    return (has_clock_skew(cluster, node) ? 2 : 0) + (is_damaged(cluster, node) ? 1 : 0);
}

}  // namespace

std::vector<NodeProblem> problems_of(const ClusterFacts& cluster, NodeId node) {
    using Kind = NodeProblem::Kind;
    std::vector<NodeProblem> out;
    if (const NodeHealth* health = health_in(cluster, node)) {
        for (const std::string& part : health->damaged)
            out.push_back({Kind::damaged, fmt::format("has corrupt data ({}), {}", part,
                                                      repair_sources(cluster, part).empty()
                                                          ? "and no reachable node has an intact copy"
                                                          : "and is waiting for repair from another node")});
        if (health->behind_ms >= LAGGING_MS && cluster.leadership.leader != 0)
            out.push_back(
                {Kind::lagging, fmt::format("has been behind the leader for {} s", health->behind_ms / 1000)});
    }
    if (const auto facts = cluster.facts.find(node); facts != cluster.facts.end() && facts->second.disk_full)
        out.push_back({Kind::disk_full, "has a full disk"});
    if (has_clock_skew(cluster, node))
        out.push_back({Kind::clock_skew, cluster.clock_ahead_ms.size() == 2
                                             ? "has a clock that differs from the only other reachable node's"
                                             : "has a clock that differs from the majority's"});
    const NodeHealth* own = health_in(cluster, cluster.self);
    const std::string configured = configured_settings(cluster, node);
    if (own != nullptr && !configured.empty() && configured != own->settings)
        out.push_back({Kind::settings, "is configured with shared settings that are not in effect"});
    for (const auto& [source, facts] : cluster.facts)
        if (facts.health && std::ranges::count(facts.health->copying, node) > 0)
            out.push_back({Kind::copying, fmt::format("is copying a snapshot from node {}", source)});
    return out;
}

NodeId better_leader(const ClusterFacts& cluster) {
    NodeId best = 0;
    int lowest = unfitness(cluster, cluster.self);
    for (const RaftMember& member : cluster.in_log) {
        if (!member.votes || !is_caught_up(cluster, member.node) || cluster.facts.at(member.node).disk_full) continue;
        if (unfitness(cluster, member.node) >= lowest) continue;
        best = member.node;
        lowest = unfitness(cluster, best);
    }
    return best;
}

bool has_quorum_without_self(const ClusterFacts& cluster) {
    size_t voters = 0;
    size_t others = 0;
    for (const RaftMember& member : cluster.in_log) {
        voters += member.votes ? 1 : 0;
        others += member.votes && member.node != cluster.self && cluster.facts.contains(member.node) ? 1 : 0;
    }
    return 2 * others > voters;
}

bool settings_are_unanimous(const ClusterFacts& cluster) {
    // It needs no leader, because a cluster whose disks are full must be able to shorten its retention.
    return !cluster.members.empty() && std::ranges::all_of(cluster.members, [&](const Member& member) {
        return configured_settings(cluster, member.node) == cluster.configured_settings;
    });
}

bool is_next_to_apply_settings(const ClusterFacts& cluster) {
    if (!settings_are_unanimous(cluster)) return false;
    NodeId next = 0;
    for (const Member& member : cluster.members) {
        if (!is_caught_up(cluster, member.node)) return false;
        const NodeHealth* health = health_in(cluster, member.node);
        if (health == nullptr || health->settings == cluster.configured_settings) continue;
        // A leader with a longer retention would accept old data that the remaining nodes still delete.
        if (next == 0 || next == cluster.leadership.leader) next = member.node;
    }
    return next == cluster.self;
}

std::vector<NodeId> repair_sources(const ClusterFacts& cluster, const std::string& store) {
    std::vector<NodeId> out;
    for (const auto& [node, facts] : cluster.facts)
        if (facts.health && std::ranges::count(facts.health->damaged, store) == 0) out.push_back(node);
    return out;
}

bool may_resync(const ClusterFacts& cluster) {
    const NodeId leader = cluster.leadership.leader;
    if (health_in(cluster, leader) == nullptr || is_damaged(cluster, leader)) return false;
    return has_quorum_without_self(cluster) && std::ranges::none_of(cluster.members, [&](const Member& member) {
               return member.node < cluster.self && is_damaged(cluster, member.node);
           });
}

}  // namespace belfry::cluster
