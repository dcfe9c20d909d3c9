#pragma once

#include "base/result.h"
#include "table/column.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace belfry::store {

/// The number of rows in a batch and the range of their timestamps.
struct BatchExtent {
    size_t rows = 0;
    int64_t min_ns = INT64_MAX;  // inclusive
    int64_t max_ns = INT64_MIN;  // inclusive
};

/// Compressed rows of one table. It is immutable once shared. Any thread.
struct SealedBatch {
    static constexpr size_t ROWS_MAX = 4096;

    BatchExtent extent;
    std::string bytes;                  // the columns back to back, see column_codec.h
    std::vector<uint32_t> column_ends;  // offsets in `bytes`

    [[nodiscard]] std::string_view encoded_column(size_t index) const;
    [[nodiscard]] Result<table::Column> column(size_t index, table::Type type) const;
    [[nodiscard]] size_t memory_bytes() const;
};

/// A batch and its position in its table. The rows of a table are numbered in the order of their arrival.
struct NumberedBatch {
    uint64_t first_row = 0;
    std::shared_ptr<const SealedBatch> batch;

    [[nodiscard]] uint64_t end_row() const { return first_row + batch->extent.rows; }
};

}  // namespace belfry::store
