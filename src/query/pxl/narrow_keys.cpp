#include "query/pxl/narrow_keys.h"

#include "query/pxl/row_selection.h"

#include <algorithm>
#include <type_traits>

namespace belfry::pxl {

bool NarrowKeys::analyze(const table::Batch& batch, std::span<const size_t> keys) {
    // With fewer rows per combination, hashing every row is as fast.
    constexpr size_t rows_per_combination_min = 4;
    constexpr uint32_t unused = UINT32_MAX;
    if (batch.rows < rows_per_combination_min) return false;
    combination_count_ = 1;
    combinations_ = {};
    for (const size_t key : keys)
        if (!add_column(*batch.columns[key], batch.rows / rows_per_combination_min)) return false;
    if (combinations_.empty()) {
        mixed_.assign(batch.rows, 0);
        combinations_ = mixed_;
    }

    by_combination_.assign(combination_count_, unused);
    first_rows_.clear();
    for (uint32_t row = 0; row < batch.rows && first_rows_.size() < combination_count_; ++row) {
        uint32_t& first_row = by_combination_[combinations_[row]];
        if (first_row != unused) [[likely]]
            continue;
        first_row = row;
        first_rows_.push_back(row);
    }
    return true;
}

bool NarrowKeys::add_column(const table::Column& column, size_t combinations_max) {
    if (is_uniform(column)) return true;
    const size_t radix_max = combinations_max / combination_count_;
    if (column.dictionary) {
        if (column.dictionary->size() > radix_max) return false;
        add_digits<uint32_t>(column.codes, 0, column.dictionary->size());
        return true;
    }
    if (!table::is_integer(column.type)) return false;
    int64_t lowest = column.integers[0];
    int64_t highest = lowest;
    for (const int64_t value : column.integers) {
        if (value >= lowest && value <= highest) [[likely]]
            continue;
        lowest = std::min(lowest, value);
        highest = std::max(highest, value);
        if (static_cast<uint64_t>(highest) - static_cast<uint64_t>(lowest) >= radix_max) return false;
    }
    add_digits(column.integers, lowest, static_cast<size_t>(highest - lowest) + 1);
    return true;
}

template <typename T>
void NarrowKeys::add_digits(const std::vector<T>& values, T lowest, size_t radix) {
    if (radix == 1) return;
    combination_count_ *= radix;
    if (combinations_.empty()) {
        if constexpr (std::is_same_v<T, uint32_t>) {
            combinations_ = values;
            return;
        }
        mixed_.assign(values.size(), 0);
        combinations_ = mixed_;
    }
    mixed_.resize(values.size());
    const uint32_t* earlier = combinations_.data();
    uint32_t* mixed = mixed_.data();
    for (const T value : values)
        *mixed++ = *earlier++ * static_cast<uint32_t>(radix) + static_cast<uint32_t>(value - lowest);
    combinations_ = mixed_;
}

void NarrowKeys::expand(std::vector<uint32_t>& values) {
    for (size_t index = 0; index < first_rows_.size(); ++index)
        by_combination_[combinations_[first_rows_[index]]] = values[index];
    values.resize(combinations_.size());
    const uint32_t* by_combination = by_combination_.data();
    uint32_t* value = values.data();
#pragma GCC unroll 8
    for (const uint32_t combination : combinations_)
        *value++ = by_combination[combination];
}

}  // namespace belfry::pxl
