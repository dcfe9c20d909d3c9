#pragma once

#include "datapath/data_path.h"
#include "store/shelf/disk_budget.h"

namespace belfry::datapath {

/// Keeps the stores of a data path and its WAL within `server.retention_bytes`.
class DiskBudget {
  public:
    /// Both outlive this.
    DiskBudget(DataPath& path, Clock& clock) : path_(path), clock_(clock) {}

    /// In the order of `DataPath::stores`.
    [[nodiscard]] std::vector<store::StoreFiles> files() const;
    /// What the WAL leaves of a budget. It counts for at most a quarter, so that a backlog cannot evict all history.
    [[nodiscard]] uint64_t bytes_for_stores(uint64_t budget_bytes) const;
    /// Evicts one store's share of the excess. Each store's maintenance thread has its own object.
    void enforce(StoreComponent& store);

  private:
    DataPath& path_;
    Clock& clock_;
    int64_t next_flush_ms_ = 0;
    int64_t flush_interval_ms_ = 0;
};

}  // namespace belfry::datapath
