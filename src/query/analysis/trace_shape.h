#pragma once

#include "model/span.h"
#include "query/traceql/trace_tree.h"

#include <cstdint>
#include <string_view>
#include <vector>

namespace belfry::analysis {

/// The structure of a part of a trace, with spans and names numbered. Valid as long as the trace.
struct TraceShape {
    static constexpr int64_t ROOT = -1;
    static constexpr int64_t PARENT_MISSING = -2;

    struct Span {
        const model::Span* span = nullptr;
        int64_t parent = ROOT;  // an index in `spans`, ROOT or PARENT_MISSING
        int64_t name = 0;       // an index in `names`
    };
    std::vector<Span> spans;
    std::vector<std::string_view> names;  // distinct
    int64_t start_ns = INT64_MAX;         // of the earliest span
};

/// `chosen` are the indexes of the spans, in order, and with each span its parent unless it is a root.
[[nodiscard]] TraceShape shape_of(const model::SpanBatch& trace,
                                  const traceql::TraceTree& tree,
                                  const std::vector<uint32_t>& chosen);

}  // namespace belfry::analysis
