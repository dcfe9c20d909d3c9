#pragma once

#include "base/result.h"
#include "query/budget.h"
#include "table/column.h"

#include <cstdint>
#include <string_view>

namespace belfry::pxl {

/// Memory that is charged to a query until this is destroyed. One thread.
class MemoryCharge {
  public:
    explicit MemoryCharge(query::Budget& budget) : budget_(budget) {}
    ~MemoryCharge() { budget_.release_memory(bytes_); }
    MemoryCharge(const MemoryCharge&) = delete;
    MemoryCharge& operator=(const MemoryCharge&) = delete;

    /// Both also check the deadline and cancellation.
    [[nodiscard]] Status set(uint64_t bytes);
    [[nodiscard]] Status add(uint64_t bytes) { return set(bytes_ + bytes); }

  private:
    query::Budget& budget_;  // outlives this
    uint64_t bytes_ = 0;
};

/// Fails unless this much text fits into one column and into the query's memory. Call it before building a column that can be
/// much larger than its inputs.
[[nodiscard]] Status check_text_fits(query::Budget& budget, uint64_t bytes);

/// Appends to a pool that grows over many batches, unless that would exceed its capacity.
[[nodiscard]] Status append_to_pool(table::StringPool& pool, std::string_view text);

}  // namespace belfry::pxl
