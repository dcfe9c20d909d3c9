#pragma once

#include "cluster/copy/store_copy.h"
#include "cluster/copy/store_repair.h"
#include "cluster/replica_progress.h"

#include <mutex>
#include <string>
#include <vector>

namespace belfry::cluster {

/// Serves snapshots to nodes that join, resync or repair a store, but never of damaged data. Any thread.
class SnapshotServer {
  public:
    /// Handles `Call::copy_*` and `repair_begin`. All outlive this.
    SnapshotServer(const NodeContext& context, const LocalServer& server, const ReplicaProgress& progress);

    /// See `damaged_parts`.
    [[nodiscard]] std::vector<std::string> find_damage() const;
    /// The nodes that are downloading a snapshot.
    [[nodiscard]] std::vector<NodeId> readers() { return copies_.readers(); }
    /// Removes abandoned snapshots, and releases the WAL if it has grown too large. Call it periodically.
    void tick();

  private:
    [[nodiscard]] Result<CopyOffer> make_full_copy(std::shared_ptr<const void>& hold);
    [[nodiscard]] Result<CopyOffer> make_repair_copy(const RepairRequest& request);
    /// A snapshot of all stores, unless `store` (if empty: any part) is damaged.
    [[nodiscard]] Result<std::string> make_intact_snapshot(const std::string& store);
    [[nodiscard]] datapath::Layout snapshot_named(const std::string& name) const;
    /// Adds a file that backups omit.
    [[nodiscard]] Status add_file(const datapath::Layout& snapshot,
                                  const std::string& path,
                                  const std::function<Status(const std::string&)>& copy) const;

    const NodeContext& context_;
    const LocalServer& server_;
    const ReplicaProgress& progress_;
    mutable std::mutex mutex_;   // guards corrupt_files_
    std::string corrupt_files_;  // that the last snapshot has found
    CopySource copies_;
};

}  // namespace belfry::cluster
