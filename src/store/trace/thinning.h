#pragma once

#include "store/trace/span_table.h"

#include <cstdint>
#include <vector>

namespace belfry::store {

struct TraceSampling {
    double keep_ratio = 1;    // of ordinary traces
    uint64_t keep_least = 0;  // of each kind
};

/// Tail sampling (`trace.keep_ratio`). Keeps traces with errors, traces that an earlier flush kept a part of (`joined`), and
/// traces that may still get spans: without a finished root, or recently active. Of the others it keeps, for each root service
/// and name, the slowest percent, `keep_least`, and a share chosen by trace ID. The order of arrival does not matter.
[[nodiscard]] std::vector<uint32_t> thinned(const SpanTable& table, const TraceSampling& sampling);

}  // namespace belfry::store
