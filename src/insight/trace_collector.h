#pragma once

#include "insight/collector.h"

#include <cstdint>

namespace belfry::insight {

/// Larger windows are sampled.
struct TraceReadLimits {
    uint64_t incident_spans = 500'000;
    uint64_t baseline_spans = 300'000;
};

[[nodiscard]] Status collect_traces_within(const CollectorInput& input,
                                           query::Context& context,
                                           TraceReadLimits limits,
                                           Findings& out);

}  // namespace belfry::insight
