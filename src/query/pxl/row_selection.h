#pragma once

#include "table/column.h"

#include <cstdint>
#include <span>
#include <vector>

namespace belfry::pxl {

/// True for the types that a dictionary can hold.
[[nodiscard]] constexpr bool has_dictionary_form(table::Type type) {
    return type == table::Type::string || type == table::Type::uint128;
}

/// True if all rows have the same integer or the same dictionary code. Always false for other columns.
[[nodiscard]] bool is_uniform(const table::Column& column);
/// The first row of a column, `rows` times.
[[nodiscard]] table::ColumnPtr repeat_first_row(const table::ColumnPtr& column, size_t rows);
/// The given rows, in that order. STRING and UINT128 values are not copied: the result is dictionary-encoded.
[[nodiscard]] table::ColumnPtr take_rows(const table::ColumnPtr& column, std::span<const uint32_t> rows);
[[nodiscard]] table::Batch take_rows(const table::Batch& batch, std::span<const uint32_t> rows);
/// The rows `[first, first + count)`.
[[nodiscard]] table::Batch slice_rows(const table::Batch& batch, size_t first, size_t count);
/// One row of zeros and empty strings.
[[nodiscard]] table::Batch default_row(const table::Relation& relation);

/// Finds the dictionary entries that the rows of a column use, in time proportional to the rows. One thread.
class UsedEntries {
  public:
    /// `column` is dictionary-encoded. The results are valid until the next call.
    void find(const table::Column& column);
    /// Distinct codes, in the order of their first use.
    [[nodiscard]] const std::vector<uint32_t>& codes() const { return codes_; }
    /// For each row, the index of its code in `codes()`.
    [[nodiscard]] std::span<const uint32_t> positions() const { return positions_; }

  private:
    std::vector<uint32_t> codes_;
    std::vector<uint32_t> positions_;
    std::vector<uint32_t> position_by_code_;  // all unset between calls
};

}  // namespace belfry::pxl
