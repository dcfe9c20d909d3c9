#pragma once

#include "api/belfry/status_sources.h"
#include "cluster/links/links.h"
#include "cluster/membership/node_file.h"
#include "raft/log.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace belfry::cluster {

/// A node's assessment of itself.
struct NodeHealth {
    int64_t clock_ms = 0;
    bool caught_up = false;            // it is ready, and has recently had all writes that the leader had committed
    int64_t behind_ms = 0;             // since it last had them
    std::vector<std::string> damaged;  // see `damaged_parts`
    std::string settings;              // hash of the shared settings in effect
    std::vector<NodeId> copying;       // the nodes that are downloading a snapshot from it
    friend bool operator==(const NodeHealth&, const NodeHealth&) = default;
};

/// What a node tells the others about itself, once one of them is asked for the page of nodes.
struct NodeFacts {
    std::string version;
    std::string commit;    // empty before version 0.2.0
    uint64_t log_end = 0;  // committed and known here: the index behind it
    uint64_t disk_free_bytes = 0;
    uint64_t disk_total_bytes = 0;
    bool disk_full = false;  // it would refuse all writes if it led
    int64_t start_ms = 0;
    std::optional<NodeHealth> health;  // earlier releases do not report it
    friend bool operator==(const NodeFacts&, const NodeFacts&) = default;
};
[[nodiscard]] std::string encode_facts(const NodeFacts& facts);
[[nodiscard]] Result<NodeFacts> decode_facts(std::string_view json);

struct ShardHealth {
    bool is_writable = false;  // on this node
    uint64_t unavailable = 0;
    std::set<NodeId> holders = {};  // the nodes that have yet to hand over shards if they are removed
    bool has_standbys = false;
};

/// All that the page of nodes is made of.
struct ClusterFacts {
    std::string cluster;
    NodeId self = 0;
    LeaderState leadership;
    std::vector<Member> members;
    RaftMembers in_log;  // in both: Belfry's own, and the topics'
    std::vector<LinkState> links;
    std::map<NodeId, NodeFacts> facts;         // of those that have answered
    std::map<NodeId, int64_t> clock_ahead_ms;  // of the same nodes, relative to this one
    std::string configured_settings;           // hash of this node's
    bool topics_have_leader = true;
    std::optional<ShardHealth> shards;  // in sharded mode
};

/// Of the others that vote the one with most room on its disk; 0: no disk takes writes.
[[nodiscard]] NodeId node_with_room(const ClusterFacts& cluster);

/// Needs no `facts` and no `in_log`, so no other node has to be asked.
[[nodiscard]] api::ClusterHealth health_of(const ClusterFacts& cluster);

/// {"cluster": null} of a server that is alone. Else its nodes, each with what its loss would mean.
[[nodiscard]] std::string report_nodes(const std::optional<ClusterFacts>& cluster);

}  // namespace belfry::cluster
