#pragma once

#include "store/table/column_codec.h"
#include "store/table/sealed_batch.h"
#include "table/column.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace belfry::store {

/// The newest rows of a table, uncompressed. Strings and UPIDs are deduplicated as they arrive. One thread at a time.
class HotBatch {
  public:
    explicit HotBatch(const table::Relation& relation);
    HotBatch(const HotBatch&) = delete;
    HotBatch& operator=(const HotBatch&) = delete;

    /// One cell per column. The caller seals the batch at `SealedBatch::ROWS_MAX` rows.
    void append(std::span<const table::Cell> row);
    /// A copy, which does not depend on this batch.
    [[nodiscard]] table::Column column(size_t index) const;
    /// Compresses the rows and empties the batch, which keeps its buffers.
    [[nodiscard]] SealedBatch seal();

    [[nodiscard]] const BatchExtent& extent() const { return extent_; }
    /// The size of the rows.
    [[nodiscard]] size_t used_bytes() const { return used_bytes_; }
    /// The size of the buffers.
    [[nodiscard]] size_t memory_bytes() const { return memory_bytes_; }

  private:
    struct HotColumn {
        table::Type type = table::Type::int64;
        uint32_t hash = 0;            // from `prefetch`
        int64_t last_value = 0;       // also that of all rows after those in `values`
        std::string_view last;        // the entry of the last row
        std::vector<int64_t> values;  // integers, the bits of floats, or dictionary codes
        DictionaryEntries entries;
        std::vector<uint32_t> slots;  // open addressing: 16 bits of the hash, then the code + 1; 0 is free

        [[nodiscard]] std::string_view entry(size_t code) const;
        /// Starts a lookup, so that the cache misses of a row's columns overlap.
        void prefetch(std::string_view text);
        /// After `prefetch`. Adds the entry if it is missing.
        [[nodiscard]] int64_t code_of(std::string_view text);
        void grow_slots();
        void clear();
        [[nodiscard]] size_t dictionary_bytes() const;
    };

    /// Sets the column's value in the current row.
    void put(HotColumn& column, int64_t value);

    std::vector<HotColumn> columns_;
    std::vector<std::pair<HotColumn*, std::string_view>> pending_;  // the cells of the current row that await `code_of`
    BatchExtent extent_;
    size_t used_bytes_ = 0;
    size_t memory_bytes_ = 0;
};

}  // namespace belfry::store
