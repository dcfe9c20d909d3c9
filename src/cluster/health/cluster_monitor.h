#pragma once

#include "base/clock.h"
#include "base/counter.h"
#include "cluster/health/node_health.h"

#include <functional>
#include <mutex>

namespace belfry::cluster {

/// Polls the state of all nodes and acts on it: transfers leadership away from an unfit node, applies shared settings that
/// all members agree on, and updates the health gauges. `tick` belongs to one thread; the rest may be called on any.
class ClusterMonitor {
  public:
    struct Parts {
        Clock& clock;          // outlives this
        RaftLog& raft;         // outlives this
        std::string settings;  // hash of the shared settings in effect
        std::function<std::vector<std::string>()> find_damage;
        std::function<bool()> check_caught_up;             // may wait for the leader
        std::function<ClusterFacts()> poll;                // may wait for the other nodes
        std::function<Status()> save_configured_settings;  // they apply from the next start on
        std::function<void()> restart;
        uint32_t ticks_per_poll = 1;  // while all nodes are healthy
    };
    explicit ClusterMonitor(Parts parts);

    /// Call it about once a second.
    void tick();

    /// As of the last tick, and the last poll.
    [[nodiscard]] NodeHealth own_health() const;
    [[nodiscard]] ClusterFacts cluster() const;

  private:
    void check_self();
    void show(const ClusterFacts& cluster);
    void transfer_leadership(const ClusterFacts& cluster) const;
    void apply_settings(const ClusterFacts& cluster);

    const Parts parts_;
    mutable std::mutex mutex_;  // guards the next three
    NodeHealth health_;
    int64_t caught_up_ms_;  // monotonic; the last time it was
    ClusterFacts cluster_;
    uint32_t ticks_until_poll_ = 1;
    bool settings_saved_ = false;
    Gauge damaged_{"belfry_cluster_damaged_nodes", "Reachable nodes that have corrupt data."};
    Gauge lagging_{"belfry_cluster_lagging_nodes",
                   "Reachable nodes that have been behind the leader for 10 seconds or more."};
    Gauge skewed_{"belfry_cluster_clock_skewed_nodes",
                  "Reachable nodes whose clock differs from the majority's by more than a second."};
    Gauge mismatched_{"belfry_cluster_settings_mismatched_nodes",
                      "Reachable nodes that are configured with shared settings that are not in effect."};
};

}  // namespace belfry::cluster
