#pragma once

#include "trend/row_table.h"
#include "trend/sender.h"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::trend {

/// What counting has found out about a batch, so that nothing is looked up twice. Valid as long as the batch.
struct ResolvedSpans {
    std::vector<Sender> senders;    // by resource
    std::vector<uint64_t> row_ids;  // by span; 0 if it was not counted
};

/// Counts spans by service, name, kind and status.
class SpanMetrics {
  public:
    explicit SpanMetrics(RowBudget& budget) : table_(span_family(), budget) {}

    /// `span_bytes`: the size of each, or none, and it is found out. `skipped`: 1 for each span that does not count.
    ResolvedSpans count(const model::SpanBatch& batch,
                        std::span<const uint32_t> span_bytes,
                        std::span<const uint8_t> skipped,
                        int64_t time_ms);
    /// For spans that were counted before a restart.
    [[nodiscard]] ResolvedSpans resolve(const model::SpanBatch& batch);
    [[nodiscard]] RowTable& table() { return table_; }
    [[nodiscard]] const RowTable& table() const { return table_; }

  private:
    Row& row_of(const Sender& sender, const model::Span& span);
    const std::string& make_key(const Sender& sender, const model::Span& span, bool is_overflow);

    RowTable table_;
    std::string key_;  // these two keep their memory
};

}  // namespace belfry::trend
