#pragma once

#include "insight/significance.h"
#include "query/trace_source.h"

#include <cstdint>
#include <functional>
#include <vector>

namespace belfry::insight {

/// Reads about `spans_max` spans in whole traces, from the end of each slice backward. Whether a trace is read depends
/// only on its time, so the sample favors neither slow nor failed traces.
struct TraceSample {
    PeriodNs window;
    std::vector<PeriodNs> slices;
    uint64_t spans_max = 0;
    model::SpanNeeds needs;
    std::vector<model::SpanCondition> conditions;
};

struct TraceCoverage {
    int64_t read_ns = 0;
    std::vector<PeriodNs> gaps;  // the unread parts of the slices
};

/// Their lengths vary, so that a sample does not align with a periodic job.
[[nodiscard]] std::vector<PeriodNs> trace_slices(PeriodNs window);
/// The condition borrows `service`.
[[nodiscard]] model::SpanCondition service_condition(std::string_view service);

[[nodiscard]] Result<TraceCoverage> read_trace_sample(const query::TraceSource& source,
                                                      query::Context& context,
                                                      const TraceSample& sample,
                                                      const query::TraceSource::Visit& visit);

}  // namespace belfry::insight
