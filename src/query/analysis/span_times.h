#pragma once

#include "model/span.h"
#include "query/traceql/trace_tree.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace belfry::analysis {

// Where the time of one trace went, in nanoseconds by span.

/// The time in which none of its children ran.
[[nodiscard]] std::vector<int64_t> self_ns_of(const model::SpanBatch& trace, const traceql::TraceTree& tree);
/// The client's duration minus that of `server`, which clock skew does not affect. Nothing unless `server` is a server
/// span and the only child of a client span.
[[nodiscard]] std::optional<int64_t> network_ns_of(const model::SpanBatch& trace,
                                                   const traceql::TraceTree& tree,
                                                   uint32_t server);
/// The time on the critical path: at each moment the span that everything else waited for.
[[nodiscard]] std::vector<int64_t> critical_ns_of(const model::SpanBatch& trace, const traceql::TraceTree& tree);

}  // namespace belfry::analysis
