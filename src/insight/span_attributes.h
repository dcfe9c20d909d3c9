#pragma once

#include "insight/collector.h"
#include "insight/trace_changes.h"

namespace belfry::insight {

/// Adds the attributes that distinguish the `bad_requests` of a change from the operation's other requests during the
/// incident. A new pod or version thus needs no history.
[[nodiscard]] Status find_span_attributes(const CollectorInput& input,
                                          query::Context& context,
                                          const TraceChange& change,
                                          const std::vector<PeriodNs>& slices,
                                          Findings& out);

}  // namespace belfry::insight
