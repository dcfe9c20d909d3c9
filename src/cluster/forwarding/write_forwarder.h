#pragma once

#include "cluster/forwarding/forwarded_records.h"
#include "cluster/replica_progress.h"

#include <atomic>
#include <optional>

namespace belfry::cluster {

/// Sends the leader the samples, log lines and spans that this node collects itself or receives outside HTTP, and on the leader
/// writes those of the other nodes.
class WriteForwarder {
  public:
    /// Hooks into the writers of the data path and handles `Call::samples`, `record` and `ends`. All outlive this.
    WriteForwarder(const NodeContext& context, const LocalServer& server, const ReplicaProgress& progress);

    /// Starts tailing this host's logs once the local WAL has all their read positions. Call it periodically, from one thread.
    void start_tailing_if_due();

  private:
    void hook_samples();
    void hook_records();
    [[nodiscard]] Result<ingest::WriteOutcome> forward(const ingest::WireBatch& batch, std::string_view receiver) const;

    const NodeContext& context_;
    const LocalServer& server_;
    const ReplicaProgress& progress_;
    RecordForwarder records_;
    std::optional<uint64_t> logs_end_;        // of the leader, at its first response
    std::atomic<bool> has_forwarded_{false};  // samples, since startup
};

}  // namespace belfry::cluster
