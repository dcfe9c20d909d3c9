#pragma once

#include "cluster/forwarding/fresh_reads.h"
#include "cluster/local_server.h"
#include "cluster/node_context.h"

#include <atomic>
#include <string>
#include <vector>

namespace belfry::cluster {

/// True if this node leads `log` and no other node can have been elected. On a busy leader, the lease can lapse between
/// two heartbeats, so this waits up to a second for it.
[[nodiscard]] bool wait_for_lease(const RaftLog& log, const Clock& clock);

/// How far this node's stores are, compared with the leader's WAL. Any thread.
class ReplicaProgress {
  public:
    /// Both outlive this.
    ReplicaProgress(const NodeContext& context, const LocalServer& server);

    /// The end offset of each built-in topic.
    [[nodiscard]] std::vector<uint64_t> ends() const;
    /// `request` is the body of `Call::ends`.
    [[nodiscard]] Result<std::vector<uint64_t>> ends_at_leader(const std::string& request = "") const;
    /// Waits briefly until the stores have applied the records below these offsets; false if they have not.
    bool wait_for(const std::vector<uint64_t>& offsets) const;
    /// Waits briefly until this node has all acknowledged writes; false if it may not have them.
    bool catch_up();
    /// The same, without waiting for a lease on the leader.
    void catch_up_if_following();
    /// Whether `catch_up` has succeeded within this time, or does so now.
    [[nodiscard]] bool was_caught_up_within(int64_t age_ms);
    /// Returns when this node has what the leader had, or has found no leader for some seconds.
    void wait_at_startup() const;

  private:
    const NodeContext& context_;
    const LocalServer& server_;
    FreshReads fresh_;
    std::atomic<int64_t> caught_up_ms_{INT64_MIN};  // monotonic
};

}  // namespace belfry::cluster
