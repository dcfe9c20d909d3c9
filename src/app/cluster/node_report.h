#pragma once

#include "api/belfry/status_sources.h"
#include "app/cluster/node_file.h"
#include "cluster/links.h"
#include "cluster/raft_log.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace belfry::app {

/// What a node tells the others about itself, once one of them is asked for the page of nodes.
struct NodeFacts {
    std::string version;
    uint64_t log_end = 0;  // committed and known here: the index behind it
    uint64_t disk_free_bytes = 0;
    uint64_t disk_total_bytes = 0;
    bool disk_full = false;  // it would refuse all writes if it led
    int64_t start_ms = 0;
    friend bool operator==(const NodeFacts&, const NodeFacts&) = default;
};
[[nodiscard]] std::string encode_facts(const NodeFacts& facts);
[[nodiscard]] Result<NodeFacts> decode_facts(std::string_view json);

/// All that the page of nodes is made of.
struct ClusterFacts {
    std::string cluster;
    cluster::NodeId self = 0;
    cluster::Leadership leadership;
    std::vector<Member> members;
    cluster::RaftMembers in_log;  // in both: Belfry's own, and the topics'
    std::vector<cluster::LinkState> links;
    std::map<cluster::NodeId, NodeFacts> facts;  // of those that have answered
};

/// Of the others that vote the one with most room on its disk; 0: no disk takes writes.
[[nodiscard]] cluster::NodeId node_with_room(const ClusterFacts& cluster);

/// Needs no `facts` and no `in_log`, so no other node has to be asked.
[[nodiscard]] api::ClusterHealth health_of(const ClusterFacts& cluster);

/// {"cluster": null} of a server that is alone. Else its nodes, each with what its loss would mean.
[[nodiscard]] std::string report_nodes(const std::optional<ClusterFacts>& cluster);

}  // namespace belfry::app
