#pragma once

#include "base/result.h"
#include "store/table/hot_batch.h"
#include "store/table/sealed_batch.h"
#include "table/column.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace belfry::store {

struct TableQuery {
    std::vector<size_t> columns;  // indexes in the table's relation; may be empty
    int64_t from_ns = INT64_MIN;
    int64_t to_ns = INT64_MAX;  // exclusive
    uint64_t cursor = 0;        // `TableScan::cursor` of an earlier scan: only rows that were added since are read
    /// If set, batches are read from newest to oldest, and one that ends before the current value is skipped.
    const int64_t* time_floor_ns = nullptr;
    /// If set, STRING columns that are expensive to decode are null in a batch, and `TableScan::load` decodes them on demand.
    bool defer_large_columns = false;
};

/// Reads the rows that existed when `TableStore::scan` was called, in the order of their arrival. It holds no lock, and keeps
/// its unread batches alive even if the store evicts them. One thread.
class TableScan {
  public:
    /// The next batch, which is never empty, or nothing at the end.
    [[nodiscard]] Result<std::optional<table::Batch>> next();
    /// Decodes a deferred column of the batch that `next` returned last. `position` is its index in that batch.
    [[nodiscard]] Result<table::ColumnPtr> load(size_t position) const;
    /// The number of the first row that arrived after the scan began.
    [[nodiscard]] uint64_t cursor() const { return end_row_; }
    /// The cursor at which another scan continues this one, if it reads from oldest to newest.
    [[nodiscard]] uint64_t next_row() const;

  private:
    friend class TableStore;
    TableScan(const table::Relation& relation, TableQuery query, uint64_t end_row)
        : relation_(&relation), query_(std::move(query)), end_row_(end_row) {}

    void add(const NumberedBatch& sealed);
    void add(const HotBatch& hot);
    [[nodiscard]] bool overlaps(const BatchExtent& extent, uint64_t first_row) const;
    [[nodiscard]] bool covers(const BatchExtent& extent, uint64_t first_row) const;
    [[nodiscard]] std::vector<uint32_t> select(const table::Column& times, uint64_t first_row) const;
    [[nodiscard]] Result<table::Batch> read(const NumberedBatch& sealed);
    [[nodiscard]] table::Batch read_hot();

    const table::Relation* relation_;  // static
    TableQuery query_;
    uint64_t end_row_;
    std::vector<NumberedBatch> sealed_;
    size_t next_index_ = 0;
    std::shared_ptr<const SealedBatch> current_;
    std::vector<uint32_t> current_rows_;  // empty if all rows of `current_` are read
    std::vector<table::Column>
        hot_columns_;  // the query's columns and then the time; empty if there are no hot rows to read
};

}  // namespace belfry::store
