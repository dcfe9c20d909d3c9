#pragma once

#include "store/trace/span_table.h"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace belfry::store {

// The longest span of each service in a block or head: count x (u32 hash of the name | i64 duration in ns), little-endian. The
// hash is the low half of hash64, or 0 for spans without a known service, which count for every service: they may be parts of
// its spans. Empty: the bounds are unknown.

/// `longest_ns`: of each of `resources`, which are places in the table.
[[nodiscard]] std::string encode_duration_bounds(const SpanTable& table,
                                                 std::span<const uint32_t> resources,
                                                 std::span<const int64_t> longest_ns);

/// What a scan demands of the duration of one span, and of that span's service.
class DurationFilter {
  public:
    explicit DurationFilter(const model::TraceScan& scan);

    [[nodiscard]] bool has_minimum() const { return duration_ns_min_ > 0; }
    /// False: no span with these encoded bounds meets the scan.
    [[nodiscard]] bool may_meet(std::string_view bounds) const;
    /// The same for the longest span of each resource of the table.
    [[nodiscard]] bool may_meet(const SpanTable& table, std::span<const int64_t> longest_ns) const;
    /// No span is longer than its trace.
    [[nodiscard]] bool may_meet(const SpanTable::Trace& trace) const {
        return duration_ns_of({trace.begin_ns, trace.end_ns}) >= duration_ns_min_;
    }

  private:
    [[nodiscard]] bool may_be(uint32_t service) const { return service_ == 0 || service == 0 || service == service_; }

    int64_t duration_ns_min_ = 0;
    uint32_t service_ = 0;  // 0: any
};

}  // namespace belfry::store
