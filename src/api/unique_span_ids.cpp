#include "api/unique_span_ids.h"

#include "base/hash.h"
#include "query/traceql/trace_tree.h"

#include <bit>
#include <unordered_set>

namespace belfry::api {

const model::SpanBatch& with_unique_span_ids(const model::SpanBatch& trace, model::SpanBatch& copy) {
    std::unordered_set<uint64_t> used;
    std::vector<uint32_t> repeated;
    for (const bool clients : {true, false})
        for (uint32_t i = 0; i < trace.spans.size(); ++i)
            if ((trace.spans[i].kind == model::SpanKind::client) == clients &&
                !used.insert(std::bit_cast<uint64_t>(trace.spans[i].span_id)).second)
                repeated.push_back(i);
    if (repeated.empty()) return trace;
    copy = trace;
    for (const uint32_t i : repeated) {
        model::Span& span = copy.spans[i];
        const std::string_view old(reinterpret_cast<const char*>(span.span_id.data()), span.span_id.size());
        uint64_t id = hash64(old, static_cast<uint64_t>(span.start_ns));
        while (id == 0 || !used.insert(id).second)
            id = hash64(old, id + i + 1);
        span.span_id = std::bit_cast<model::SpanId>(id);
    }
    const traceql::TraceTree tree(trace);
    for (uint32_t i = 0; i < copy.spans.size(); ++i)
        if (tree.parent(i) != traceql::TraceTree::NONE) copy.spans[i].parent_id = copy.spans[tree.parent(i)].span_id;
    return copy;
}

}  // namespace belfry::api
