#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "cluster/startup.h"
#include "config/config.h"
#include "datapath/layout.h"
#include "raft/leadership.h"

namespace belfry::cluster {

/// What the parts of a running node use. All of it outlives them.
struct NodeContext {
    FileSystem& files;
    Clock& clock;
    const config::Config& config;
    const datapath::Layout& data;
    Leadership& leadership;
    const ClusterNode& node;

    [[nodiscard]] NodeId self() const { return node.file.node; }
    [[nodiscard]] Links& links() const { return *node.parts->links; }
    [[nodiscard]] RaftLog& wal() const { return *node.parts->raft; }
    [[nodiscard]] RaftLog& topics() const { return *node.parts->topics; }
    [[nodiscard]] bool is_stopping() const { return node.parts->stopping; }
    /// `unavailable` if there is no leader, or if it is this node.
    [[nodiscard]] Result<NodeId> other_leader() const;
};

/// Connects to the other members. If they report that this node was removed, it records that and restarts, and the process exits.
[[nodiscard]] Result<std::unique_ptr<Links>> open_links(const NodeContext& context);

}  // namespace belfry::cluster
