#pragma once

#include "base/result.h"
#include "http/message.h"
#include "model/span.h"
#include "query/traceql/trace_tree.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace belfry::api {

/// Which spans of a large trace an answer has: those below a span, so many levels of them, and of these the upper ones.
struct TracePart {
    std::optional<model::SpanId> root;  // nothing: all spans without a parent
    size_t depth = SIZE_MAX;            // levels below
    size_t limit = SIZE_MAX;

    [[nodiscard]] bool is_whole() const { return !root && depth == SIZE_MAX && limit == SIZE_MAX; }
};
/// The parameters `root` (16 hex digits), `depth` and `limit`.
[[nodiscard]] Result<TracePart> trace_part_params(const http::Request& request);

/// Indexes in order; `not_found` when no span has the id of the root. Of two spans that share it both come.
[[nodiscard]] Result<std::vector<uint32_t>> spans_of(const TracePart& part,
                                                     const model::SpanBatch& trace,
                                                     const traceql::TraceTree& tree);

}  // namespace belfry::api
