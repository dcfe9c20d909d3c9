#pragma once

#include "trend/row_table.h"

#include <array>
#include <cstdint>

namespace belfry::trend {

/// Keeps the spans that a span row has now from being collected. Returns their adjustment.
RequestAdjustment exclude_from_requests(std::string_view span_key, Counts& spans);

/// Derives the request counters, latency histograms and latency rollups of one tenant's services from its span rows. It
/// works once per row and interval, and costs nothing per span.
class ServiceRequests {
  public:
    /// `family`: `request_family` or `captured_request_family`.
    explicit ServiceRequests(const Family& family);

    /// Adds what the span rows have counted since the last call. Call it before they are written, which empties their sketches.
    void collect(RowTable& spans, int64_t time_ms);
    /// The same for their late spans.
    void collect_late(RowTable& spans, int64_t time_ms);
    /// Drops idle rows, after a successful write.
    void expire(int64_t idle_before_ms);

    [[nodiscard]] std::array<RowTable*, 3> tables() { return {&requests_, &minutes_, &quarters_}; }

  private:
    /// Records which kinds of spans each service sends.
    void note_kinds(const RowTable& spans, int64_t time_ms);
    void add(std::string_view span_key, Counts& spans, uint32_t late_slot, int64_t time_ms);

    RowBudget budget_;  // without a limit on rows: each one derives from a span row
    RowTable requests_;
    RowTable minutes_;
    RowTable quarters_;
};

}  // namespace belfry::trend
