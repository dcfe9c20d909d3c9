#pragma once

#include "query/vector/labels.h"
#include "query/vector/rows.h"

#include <memory>
#include <string_view>

namespace belfry::query {

/// What a row costs besides its labels and cells: its entries in the label index and in the lists of rows.
inline constexpr size_t ROW_OVERHEAD_BYTES = 128;

/// Rows of numbers by labels, made when they are first needed and charged to the query.
class GrowingRows {
  public:
    /// `bytes_a_cell`: what the user of a row keeps for each of its cells.
    GrowingRows(const Grid& grid, size_t bytes_a_cell, Workspace& space)
        : space_(space),
          bytes_a_row_(grid.count * bytes_a_cell),
          index_(space.arena()),
          table_(std::make_unique<Table>(grid)) {}

    /// Labels in their canonical bytes.
    [[nodiscard]] Result<size_t> row_of(std::string_view labels);
    [[nodiscard]] Table& table() { return *table_; }
    [[nodiscard]] RowsPtr take() { return std::move(table_); }

  private:
    Workspace& space_;
    const size_t bytes_a_row_;
    LabelIndex index_;
    std::unique_ptr<Table> table_;
};

/// The steps whose windows hold a time: [first, end). Windows are at fixed distances (no `@`).
struct Steps {
    size_t first = 0;
    size_t end = 0;
};
[[nodiscard]] Steps steps_of(const Windows& windows, int64_t time_ms);

}  // namespace belfry::query
