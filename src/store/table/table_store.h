#pragma once

#include "store/table/sealed_batch.h"
#include "store/table/table_scan.h"
#include "table/schemas.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

namespace belfry::store {

struct TableStoreOptions {
    uint64_t bytes_max = 128ULL << 20;  // of all tables, including their hot rows
    int64_t retention_ms = 24 * 3'600'000LL;
    std::optional<int64_t> started_ns;  // when capture started: tables are incomplete before it
};

struct TableStatistics {
    uint64_t rows = 0;
    uint64_t bytes = 0;
    uint64_t batches = 0;       // sealed
    uint64_t first_row = 0;     // the number of the oldest row
    uint64_t added_rows = 0;    // the number of the next row
    uint64_t evicted_rows = 0;  // by the byte budget
    uint64_t expired_rows = 0;  // by the retention period
    std::optional<int64_t> oldest_ns;
    std::optional<int64_t> complete_since_ns;  // earlier rows were deleted or never captured
    int64_t last_evicted_ns = INT64_MIN;       // the time of the newest evicted row, also of an earlier run
    int64_t last_loss_ns = INT64_MIN;          // see `note_loss`
    int64_t restarted_ns = INT64_MIN;          // the end of the gap after the restored rows
};

/// The captured tables, in memory. Each has a hot batch and a list of sealed batches. When the byte budget is exceeded, the
/// largest table loses its oldest batch. A table allocates nothing before its first row. Any thread.
class TableStore : public table::RowSink {
  public:
    explicit TableStore(const TableStoreOptions& options = {});
    ~TableStore() override;

    void append(table::TableId id, std::span<const table::Cell> row) override;
    void note_loss(table::TableId id, int64_t time_ns) override;
    [[nodiscard]] TableScan scan(table::TableId id, TableQuery query) const;
    /// Seals the hot batches of slow tables and applies the retention period. Call it every few seconds.
    void maintain(int64_t now_ns);

    [[nodiscard]] TableStatistics statistics(table::TableId id) const;
    [[nodiscard]] uint64_t memory_bytes() const;

    /// When the kernel last dropped events; INT64_MIN if never.
    [[nodiscard]] int64_t last_drop_ns() const { return last_drop_ns_; }
    void set_last_drop(int64_t time_ns) { last_drop_ns_ = time_ns; }

    // For persistence

    void seal_all();
    /// The sealed batches that begin at or after a row number.
    [[nodiscard]] std::vector<NumberedBatch> sealed_batches(table::TableId id, uint64_t from_row) const;
    /// Appends a batch of an earlier run, within the budget. Returns the number of the next row.
    uint64_t restore(table::TableId id, std::shared_ptr<const SealedBatch> batch);
    /// An earlier run has evicted rows up to this time.
    void restore_eviction(table::TableId id, int64_t last_evicted_ns);
    /// A file of an unknown table was unreadable, so any rows before this time may be missing.
    void set_lost_before(int64_t time_ns) { lost_before_ns_ = time_ns; }
    /// INT64_MIN without a loss, or once the lost rows would have expired.
    [[nodiscard]] int64_t lost_before_ns() const { return lost_before_ns_; }
    [[nodiscard]] const TableStoreOptions& options() const { return options_; }

  private:
    struct Table;

    [[nodiscard]] const Table* find(table::TableId id) const;
    [[nodiscard]] Table& open(table::TableId id);
    void seal(Table& target);
    void close_hot_batch(Table& target);
    void add_sealed(Table& target, NumberedBatch sealed);
    void release(Table& target, const SealedBatch& batch);
    void account_hot_batch(Table& target);
    void enforce_budget();

    const TableStoreOptions options_;
    const uint64_t hot_bytes_max_;
    std::atomic<int64_t> lost_before_ns_{INT64_MIN};
    std::atomic<int64_t> last_drop_ns_{INT64_MIN};

    mutable std::mutex mutex_;                    // guards everything below
    std::vector<std::unique_ptr<Table>> tables_;  // by ID; null before the first row
    uint64_t bytes_ = 0;
    int64_t restarted_ns_ = INT64_MIN;                                // while there are restored rows
    std::optional<int64_t> captured_since_ns_ = options_.started_ns;  // or the oldest restored row
};

}  // namespace belfry::store
