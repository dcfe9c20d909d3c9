#include "query/analysis/trace_shape.h"

#include <unordered_map>

namespace belfry::analysis {

TraceShape shape_of(const model::SpanBatch& trace,
                    const traceql::TraceTree& tree,
                    const std::vector<uint32_t>& chosen) {
    std::vector<int64_t> chosen_index(trace.spans.size(), TraceShape::ROOT);
    for (size_t i = 0; i < chosen.size(); ++i)
        chosen_index[chosen[i]] = static_cast<int64_t>(i);
    TraceShape out;
    out.spans.reserve(chosen.size());
    std::unordered_map<std::string_view, int64_t> name_index;
    for (const uint32_t i : chosen) {
        const model::Span& span = trace.spans[i];
        const auto [name, is_new] = name_index.try_emplace(span.name, static_cast<int64_t>(out.names.size()));
        if (is_new) out.names.push_back(span.name);
        int64_t parent = span.parent_id == model::SpanId{} ? TraceShape::ROOT : TraceShape::PARENT_MISSING;
        if (tree.parent(i) != traceql::TraceTree::NONE) parent = chosen_index[tree.parent(i)];
        out.spans.push_back({.span = &span, .parent = parent, .name = name->second});
        out.start_ns = std::min(out.start_ns, span.start_ns);
    }
    return out;
}

}  // namespace belfry::analysis
