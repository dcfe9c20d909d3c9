#pragma once

#include "base/live_retention.h"
#include "datapath/data_path.h"
#include "store/shelf/disk_budget.h"

namespace belfry::datapath {

/// Keeps the stores of a data path, its WAL and the captured tables within `server.retention_bytes`.
class DiskBudget {
  public:
    /// The path and the clock outlive this. `live` may be null.
    DiskBudget(DataPath& path, Clock& clock, std::shared_ptr<const LiveRetention> live)
        : path_(path), clock_(clock), live_(std::move(live)) {}

    /// In the order of `DataPath::stores`.
    [[nodiscard]] std::vector<store::StoreFiles> files() const;
    /// The files of captured tables, which limit themselves to a share of the budget.
    [[nodiscard]] uint64_t captured_bytes() const;
    /// What they and the WAL leave of a budget. The WAL counts for at most a quarter, so that a backlog cannot evict all history.
    [[nodiscard]] uint64_t bytes_for_stores(uint64_t budget_bytes) const;
    /// Evicts one store's share of the excess. Each store's maintenance thread has its own object.
    void enforce(StoreComponent& store);

  private:
    DataPath& path_;
    Clock& clock_;
    std::shared_ptr<const LiveRetention> live_;
    int64_t next_flush_ms_ = 0;
    int64_t flush_interval_ms_ = 0;
};

}  // namespace belfry::datapath
