#pragma once

#include "cluster/copy/snapshot_server.h"
#include "cluster/copy/store_repair.h"
#include "cluster/forwarding/leader_proxy.h"
#include "cluster/forwarding/write_forwarder.h"
#include "cluster/health/node_status.h"
#include "cluster/membership/membership.h"

#include <mutex>
#include <optional>

namespace belfry::cluster {

/// A running member of a cluster: membership, forwarding to the leader, snapshots for other nodes, health and repair. It starts no
/// thread; its owner calls each `tick_*` from a thread of its own, because they may block.
class Node {
  public:
    /// The links and both Raft logs are open.
    Node(const NodeContext& context, LocalServer server);

    void tick_membership();
    void tick_monitor() { status_.monitor().tick(); }
    void tick_repair() { repair_.tick(status_.monitor().cluster()); }
    /// Stops serving other nodes. Call it when no tick and no request is running, and before the logs are closed. Writes are
    /// still forwarded.
    void stop();

    [[nodiscard]] ReplicaProgress& progress() { return progress_; }
    [[nodiscard]] const NodeStatus& status() const { return status_; }
    [[nodiscard]] LeaderProxy& proxy() { return proxy_; }
    [[nodiscard]] Membership& membership() { return membership_; }
    /// 0: to the most up-to-date node. Succeeds at once if `to` is the leader.
    [[nodiscard]] Status move_leadership(NodeId to) const;

  private:
    [[nodiscard]] Membership::Parts membership_parts();
    [[nodiscard]] LeaderProxy::Parts proxy_parts();
    [[nodiscard]] StoreRepair::Parts repair_parts();
    void resync();
    [[nodiscard]] Status restore_node_file();
    [[nodiscard]] Status update_node_file(const std::function<void(NodeFile&)>& change);
    [[nodiscard]] Result<std::string> join(NodeId from, const std::string& greeting);
    void wait_for_topics_without(NodeId node) const;

    const NodeContext context_;
    const LocalServer server_;
    std::mutex file_mutex_;  // guards file_, and is held while it is written
    NodeFile file_;
    MemberChanges changes_;
    Membership membership_;
    ReplicaProgress progress_;
    LeaderProxy proxy_;
    WriteForwarder forwarder_;
    StoreRepair repair_;
    std::optional<SnapshotServer> snapshots_;  // until `stop`, because it holds parts of the logs
    NodeStatus status_;
};

}  // namespace belfry::cluster
