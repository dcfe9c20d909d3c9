#pragma once

#include "cluster/copy/snapshot_server.h"
#include "cluster/health/cluster_monitor.h"
#include "cluster/replica_progress.h"

#include <functional>
#include <string>

namespace belfry::cluster {

/// Gathers the state of this node and of the others, for the monitor, the status page and the probes. Any thread.
class NodeStatus {
  public:
    /// Handles `Call::status` and `leader`. All outlive this. `save_settings`: see `ClusterMonitor::Parts`.
    NodeStatus(const NodeContext& context,
               const LocalServer& server,
               ReplicaProgress& progress,
               SnapshotServer& snapshots,
               std::function<Status()> save_settings);

    [[nodiscard]] ClusterMonitor& monitor() { return monitor_; }
    /// Asks all connected nodes, and waits up to a second for each.
    [[nodiscard]] ClusterFacts poll() const;
    /// Runs `leave` if a fresh poll allows a resync. This node stops answering polls before it sends its own, so of two nodes
    /// that decide at the same time, at least one finds the other missing from the quorum.
    void leave_for_resync(const std::function<void()>& leave);
    /// Empty if this node is caught up and the leader accepts writes. It waits for nothing, because anyone may call the probe.
    [[nodiscard]] std::string why_not_writable() const;
    void add_status(api::StatusFacts& out) const;
    /// Nobody can write while the leader's disk is full, so it transfers leadership to a node that has space.
    void step_down_if_disk_is_full() const;
    /// Call it about twice a second.
    void watch_topics();

  private:
    [[nodiscard]] NodeFacts own_facts() const;
    [[nodiscard]] bool is_disk_full() const;
    /// An election of ordinary length does not count as an outage.
    [[nodiscard]] bool topics_have_leader() const;

    const NodeContext& context_;
    const LocalServer& server_;
    SnapshotServer& snapshots_;
    std::atomic<bool> is_leaving_{false};
    std::atomic<int64_t> topics_led_ms_{context_.clock.monotonic_ms()};  // when the topic log last had a leader
    Gauge topics_have_leader_{"belfry_cluster_topics_have_leader",
                              "0 if the topic log has had no leader for 10 seconds."};
    ClusterMonitor monitor_;
};

}  // namespace belfry::cluster
