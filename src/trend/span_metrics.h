#pragma once

#include "trend/row_table.h"

#include <span>
#include <string>
#include <string_view>

namespace belfry::trend {

/// Counts spans by service, name, kind and status.
class SpanMetrics {
  public:
    explicit SpanMetrics(RowBudget& budget) : table_(span_family(), budget) {}

    /// `span_bytes`: the size of each, or none, and it is found out. `skipped`: 1 for each span that does not count.
    void count(const model::SpanBatch& batch,
               std::span<const uint32_t> span_bytes,
               std::span<const uint8_t> skipped,
               int64_t time_ms);
    [[nodiscard]] RowTable& table() { return table_; }
    [[nodiscard]] const RowTable& table() const { return table_; }

  private:
    Row& row_of(std::string_view service, const model::Span& span);

    RowTable table_;
    std::string key_;  // these two keep their memory
};

}  // namespace belfry::trend
