#pragma once

#include "api/belfry/status_sources.h"
#include "base/counter.h"

#include <map>
#include <memory>
#include <string>

namespace belfry::app {

/// What alarms on Belfry itself ask about that no folder counts: how far consumers are behind, and the state of
/// the disk and the cluster. One thread.
class StateGauges {
  public:
    void show(const api::StatusFacts& facts, int64_t monotonic_ms);

  private:
    struct OfConsumer {
        explicit OfConsumer(const std::string& consumer);
        Gauge lag;
        Gauge stopped;
    };
    struct OfCluster {
        Gauge has_leader{"belfry_cluster_has_leader", "1 when this node is the leader or is connected to it."};
        Gauge unreachable{"belfry_cluster_unreachable_nodes", "Cluster members that this node cannot connect to."};
        Gauge leaderless{
            "belfry_cluster_leaderless_seconds",
            "Duration of this node's longest recent period without a leader; 0 after 10 minutes with one."};
        int64_t leader_seen_ms = 0;  // monotonic
        int64_t leader_missed_ms = 0;
        int64_t longest_outage_ms = 0;
    };
    std::map<std::string, std::unique_ptr<OfConsumer>> consumers_;
    std::unique_ptr<OfCluster> cluster_;  // null on a single node
    Gauge disk_{"belfry_disk_guard",
                "Disk space state of the data directory: 0 OK, 1 low, 2 full (writes are rejected)."};
};

}  // namespace belfry::app
