#include "api/belfry/traces/trace_part.h"

#include "base/number.h"
#include "model/span_text.h"

namespace belfry::api {
namespace {

using traceql::TraceTree;

constexpr uint32_t OUTSIDE = UINT32_MAX;

Result<size_t> count_param(const http::Request& request, std::string_view name) {
    const std::string text = request.param(std::string(name)).value_or("");
    if (text.empty()) return SIZE_MAX;
    const auto value = parse_uint(text);
    if (!value) return make_error(Code::invalid, "{} must be an integer, not {}", name, text);
    return static_cast<size_t>(*value);
}

/// Levels below the roots, OUTSIDE for spans that are not below one.
std::vector<uint32_t> levels_of(const TracePart& part, const model::SpanBatch& trace, const TraceTree& tree) {
    std::vector<uint32_t> out(trace.spans.size(), OUTSIDE);
    for (const uint32_t i : tree.from_top()) {
        const uint32_t parent = tree.parent(i);
        if (parent != TraceTree::NONE && out[parent] != OUTSIDE)
            out[i] = out[parent] + 1;
        else if (part.root ? trace.spans[i].span_id == *part.root : parent == TraceTree::NONE)
            out[i] = 0;
    }
    return out;
}

}  // namespace

Result<TracePart> trace_part_params(const http::Request& request) {
    TracePart out;
    out.depth = TRY(count_param(request, "depth"));
    out.limit = TRY(count_param(request, "limit"));
    if (out.limit == 0) return make_error(Code::invalid, "limit must be at least 1");
    const std::string root = request.param("root").value_or("");
    if (root.empty()) return out;
    constexpr size_t HEX_DIGITS = 16;
    const auto id = model::parse_trace_id(root);  // its last half
    if (!id || root.size() > HEX_DIGITS) return make_error(Code::invalid, "root must be a span ID, not {}", root);
    out.root.emplace();
    std::copy(id->begin() + HEX_DIGITS / 2, id->end(), out.root->begin());
    return out;
}

Result<std::vector<uint32_t>> spans_of(const TracePart& part, const model::SpanBatch& trace, const TraceTree& tree) {
    const std::vector<uint32_t> levels = levels_of(part, trace, tree);
    std::vector<size_t> counts;  // of spans by level
    for (const uint32_t level : levels) {
        if (level == OUTSIDE || level > part.depth) continue;
        if (level >= counts.size()) counts.resize(level + 1);
        ++counts[level];
    }
    if (counts.empty()) return make_error(Code::not_found, "span not found in this trace");
    size_t left = part.limit;
    for (size_t& count : counts) {  // now how many of each level come
        count = std::min(count, left);
        left -= count;
    }
    std::vector<uint32_t> out;
    for (uint32_t i = 0; i < levels.size(); ++i) {
        if (levels[i] == OUTSIDE || levels[i] > part.depth || counts[levels[i]] == 0) continue;
        --counts[levels[i]];
        out.push_back(i);
    }
    return out;
}

}  // namespace belfry::api
