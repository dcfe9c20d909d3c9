#pragma once

#include "table/column.h"

#include <cstdint>
#include <span>
#include <vector>

namespace belfry::pxl {

/// Keeps the rows of a batch that pass a condition. One thread.
class RowFilter {
  public:
    /// Selects the rows whose value is not 0, and returns their number.
    size_t select(std::span<const int64_t> condition);
    /// The selected rows of a column, as `take_rows` returns them.
    [[nodiscard]] table::ColumnPtr apply(const table::ColumnPtr& column) const;

  private:
    template <typename T>
    [[nodiscard]] std::vector<T> compact(const std::vector<T>& values) const;

    std::vector<uint32_t> rows_;  // the first `count_` are the selected rows
    size_t count_ = 0;
    std::vector<uint8_t> masks_;  // a bit per row, for whole blocks of eight rows; empty without AVX2
};

}  // namespace belfry::pxl
