#include "cluster/health/cluster_monitor.h"

#include "base/log.h"

namespace belfry::cluster {

ClusterMonitor::ClusterMonitor(Parts parts)
    : parts_(std::move(parts)), health_{.settings = parts_.settings}, caught_up_ms_(parts_.clock.monotonic_ms()) {}

void ClusterMonitor::tick() {
    check_self();
    if (--ticks_until_poll_ > 0) return;
    const ClusterFacts now = parts_.poll();
    const bool is_healthy = !now.members.empty() && std::ranges::all_of(now.members, [&](const Member& member) {
        return now.facts.contains(member.node) && problems_of(now, member.node).empty();
    });
    ticks_until_poll_ = is_healthy ? parts_.ticks_per_poll : 1;
    {
        const std::lock_guard lock(mutex_);
        cluster_ = now;
    }
    show(now);
    transfer_leadership(now);
    apply_settings(now);
}

NodeHealth ClusterMonitor::own_health() const {
    const std::lock_guard lock(mutex_);
    NodeHealth out = health_;
    // A stalled disk can block Raft's thread, and with it the monitor.
    if (const int64_t behind_ms = parts_.clock.monotonic_ms() - caught_up_ms_; behind_ms >= LAGGING_MS) {
        out.caught_up = false;
        out.behind_ms = behind_ms;
    }
    return out;
}

ClusterFacts ClusterMonitor::cluster() const {
    const std::lock_guard lock(mutex_);
    return cluster_;
}

void ClusterMonitor::check_self() {
    std::vector<std::string> damaged = parts_.find_damage();
    const bool caught_up = parts_.check_caught_up();
    const int64_t now_ms = parts_.clock.monotonic_ms();
    const bool knows_leader = parts_.raft.leadership().leader != 0;
    const std::lock_guard lock(mutex_);
    // A node with a stalled disk or a broken link may not know the leader that the others follow.
    const bool others_have_leader = std::ranges::any_of(cluster_.facts, [&](const auto& other) {
        return other.first != cluster_.self && other.second.health && other.second.health->caught_up;
    });
    if (caught_up || !(knows_leader || others_have_leader)) caught_up_ms_ = now_ms;
    health_.damaged = std::move(damaged);
    health_.caught_up = caught_up;
    health_.behind_ms = now_ms - caught_up_ms_;
}

void ClusterMonitor::show(const ClusterFacts& cluster) {
    std::map<NodeProblem::Kind, std::set<NodeId>> nodes;
    for (const Member& member : cluster.members)
        for (const NodeProblem& problem : problems_of(cluster, member.node))
            nodes[problem.kind].insert(member.node);
    const auto count = [&](NodeProblem::Kind kind) { return static_cast<double>(nodes[kind].size()); };
    damaged_.set(count(NodeProblem::Kind::damaged));
    lagging_.set(count(NodeProblem::Kind::lagging));
    skewed_.set(count(NodeProblem::Kind::clock_skew));
    mismatched_.set(count(NodeProblem::Kind::settings));
}

void ClusterMonitor::transfer_leadership(const ClusterFacts& cluster) const {
    if (!parts_.raft.leads()) return;
    const NodeId next = better_leader(cluster);
    if (next == 0 || !parts_.raft.move_leadership(next).ok()) return;
    log_warn("cluster", "transferred leadership, because this node has corrupt data or a skewed clock",
             {{"node", next}});
}

void ClusterMonitor::apply_settings(const ClusterFacts& cluster) {
    if (cluster.configured_settings == parts_.settings || !settings_are_unanimous(cluster)) return;
    if (!settings_saved_) {
        if (const Status saved = parts_.save_configured_settings(); !saved.ok())
            return log_warn("cluster", "cannot save the new shared settings", {{"error", saved.error().message}});
        settings_saved_ = true;
    }
    if (!is_next_to_apply_settings(cluster)) return;
    log_info("cluster", "all nodes agree on new shared settings; restarting to apply them");
    parts_.restart();
}

}  // namespace belfry::cluster
