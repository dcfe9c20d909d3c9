#include "query/analysis/span_times.h"

#include "model/span_text.h"

#include <numeric>

namespace belfry::analysis {

std::vector<int64_t> self_ns_of(const model::SpanBatch& trace, const traceql::TraceTree& tree) {
    std::vector<uint32_t> by_start(trace.spans.size());
    std::iota(by_start.begin(), by_start.end(), 0);
    const auto start_of = [&](uint32_t i) { return trace.spans[i].start_ns; };
    if (!std::ranges::is_sorted(by_start, {}, start_of)) std::ranges::stable_sort(by_start, {}, start_of);
    std::vector<int64_t> self(trace.spans.size());
    std::vector<int64_t> covered_to(trace.spans.size());  // by the children that came before
    for (size_t i = 0; i < self.size(); ++i) {
        self[i] = duration_ns_of(trace.spans[i]);
        covered_to[i] = trace.spans[i].start_ns;
    }
    for (const uint32_t i : by_start) {
        const uint32_t parent = tree.parent(i);
        if (parent == traceql::TraceTree::NONE) continue;
        const model::Span& above = trace.spans[parent];
        const int64_t from = std::max(trace.spans[i].start_ns, covered_to[parent]);
        const int64_t to = std::min(std::max(trace.spans[i].end_ns, trace.spans[i].start_ns), above.end_ns);
        if (to <= from) continue;
        self[parent] -= to - from;
        covered_to[parent] = to;
    }
    return self;
}

std::optional<int64_t> network_ns_of(const model::SpanBatch& trace, const traceql::TraceTree& tree, uint32_t server) {
    const uint32_t client = tree.parent(server);
    if (trace.spans[server].kind != model::SpanKind::server || client == traceql::TraceTree::NONE ||
        trace.spans[client].kind != model::SpanKind::client || tree.children_count(client) != 1)
        return std::nullopt;
    return std::max<int64_t>(0, duration_ns_of(trace.spans[client]) - duration_ns_of(trace.spans[server]));
}

std::vector<int64_t> critical_ns_of(const model::SpanBatch& trace, const traceql::TraceTree& tree) {
    using traceql::TraceTree;
    const std::vector<model::Span>& spans = trace.spans;
    const auto end_of = [&](uint32_t i) { return spans[i].start_ns + duration_ns_of(spans[i]); };
    std::vector<int64_t> out(spans.size());
    // Children of a span lie together: of i from begin[i] to begin[i + 1], those that ended last at the end.
    std::vector<size_t> begin(spans.size() + 1);
    uint32_t root = TraceTree::NONE;
    for (uint32_t i = 0; i < spans.size(); ++i) {
        begin[i + 1] = begin[i] + tree.children_count(i);
        if (tree.parent(i) != TraceTree::NONE) continue;
        if (root == TraceTree::NONE || duration_ns_of(spans[i]) > duration_ns_of(spans[root])) root = i;
    }
    if (root == TraceTree::NONE) return out;
    std::vector<uint32_t> children(begin.back());
    std::vector<size_t> filled(begin.begin(), begin.end() - 1);
    for (uint32_t i = 0; i < spans.size(); ++i)
        if (tree.parent(i) != TraceTree::NONE) children[filled[tree.parent(i)]++] = i;
    const auto at = [&](size_t place) { return children.begin() + static_cast<ptrdiff_t>(place); };
    for (uint32_t i = 0; i < spans.size(); ++i)
        std::sort(at(begin[i]), at(begin[i + 1]), [&](uint32_t a, uint32_t b) { return end_of(a) < end_of(b); });
    struct Open {
        uint32_t span = 0;
        int64_t until_ns = 0;  // what lies behind is somebody else's
        size_t children_left = 0;
    };
    std::vector<Open> stack = {{root, end_of(root), tree.children_count(root)}};
    while (!stack.empty()) {
        Open& top = stack.back();
        const int64_t start_ns = spans[top.span].start_ns;
        if (top.children_left == 0) {
            out[top.span] += std::max<int64_t>(0, top.until_ns - start_ns);
            stack.pop_back();
            continue;
        }
        const uint32_t child = children[begin[top.span] + --top.children_left];
        // What runs on after its parent has ended was not waited for beyond that.
        const int64_t ended_ns = std::min(end_of(top.span), end_of(child));
        if (ended_ns > top.until_ns || spans[child].start_ns >= top.until_ns || spans[child].start_ns < start_ns)
            continue;
        out[top.span] += top.until_ns - ended_ns;
        top.until_ns = spans[child].start_ns;
        stack.push_back({child, ended_ns, tree.children_count(child)});
    }
    return out;
}

}  // namespace belfry::analysis
