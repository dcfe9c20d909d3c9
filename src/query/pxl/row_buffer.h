#pragma once

#include "base/result.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/run_context.h"
#include "table/column.h"

#include <memory>
#include <vector>

namespace belfry::pxl {

/// The rows that a blocking operator retains, concatenated into one batch and charged to the query. STRING and UINT128
/// columns are dictionary-encoded, and only the entries that the rows use are copied.
class RowBuffer {
  public:
    RowBuffer(const table::Relation& relation, RunContext& run);

    [[nodiscard]] Status append(const table::Batch& batch);
    /// Changes with the next `append`.
    [[nodiscard]] const table::Batch& batch() const { return batch_; }
    [[nodiscard]] size_t rows() const { return batch_.rows; }

  private:
    struct Target {
        std::shared_ptr<table::Column> column;
        std::shared_ptr<table::Column> dictionary;  // null for numbers
    };
    [[nodiscard]] Status append_entries(const table::Column& from, Target& to);

    RunContext& run_;
    MemoryCharge charge_;
    std::vector<Target> targets_;
    table::Batch batch_;  // the same columns, read-only
};

/// Appends row `row` of a STRING or UINT128 column to a plain column.
[[nodiscard]] Status append_entry(const table::Column& from, size_t row, table::Column& to);

/// Fails if an operator would retain more rows or groups than its 32-bit indexes can address.
[[nodiscard]] Status check_retained_rows(size_t rows);

}  // namespace belfry::pxl
