#pragma once

#include "model/span.h"
#include "query/traceql/trace_tree.h"

#include <cstdint>
#include <vector>

namespace belfry::analysis {

// Where the time of one trace went, in nanoseconds by span.

/// The time in which none of its children ran.
[[nodiscard]] std::vector<int64_t> self_ns_of(const model::SpanBatch& trace, const traceql::TraceTree& tree);
/// The time on the critical path: at each moment the span that everything else waited for.
[[nodiscard]] std::vector<int64_t> critical_ns_of(const model::SpanBatch& trace, const traceql::TraceTree& tree);

}  // namespace belfry::analysis
