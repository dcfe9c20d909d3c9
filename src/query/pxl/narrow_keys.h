#pragma once

#include "table/column.h"

#include <cstdint>
#include <span>
#include <vector>

namespace belfry::pxl {

/// Finds the distinct keys of a batch without hashing, if the key columns allow few combinations: small dictionaries and
/// integers in a small range. Only one row per combination then needs a hash table lookup. One thread.
class NarrowKeys {
  public:
    /// False if there are too many possible combinations. `batch` must outlive the calls below.
    [[nodiscard]] bool analyze(const table::Batch& batch, std::span<const size_t> keys);
    /// The first row of each combination, ascending.
    [[nodiscard]] std::span<const uint32_t> first_rows() const { return first_rows_; }
    /// Takes one value per first row, and leaves one value per row of the batch.
    void expand(std::vector<uint32_t>& values);

  private:
    /// Adds a column as one more digit of each row's combination.
    [[nodiscard]] bool add_column(const table::Column& column, size_t combinations_max);
    template <typename T>
    void add_digits(const std::vector<T>& values, T lowest, size_t radix);

    size_t combination_count_ = 1;
    std::span<const uint32_t> combinations_;  // by row: the codes of one column, or `mixed_`
    std::vector<uint32_t> mixed_;
    std::vector<uint32_t> by_combination_;
    std::vector<uint32_t> first_rows_;
};

}  // namespace belfry::pxl
