#include "api/jaeger/clock_skew.h"

#include "model/span_text.h"
#include "query/traceql/trace_tree.h"

namespace belfry::jaeger {
namespace {

/// Far enough from the ends of time to calculate with.
bool is_plausible(const model::Span& span) {
    constexpr int64_t FAR_NS = INT64_MAX / 4;  // 2043
    return span.start_ns >= 0 && span.start_ns < FAR_NS && span.end_ns < FAR_NS;
}

/// Spans of one program, which has one clock. Parts of a trace that came apart have a resource each.
bool have_one_clock(const model::SpanBatch& trace, const model::Span& a, const model::Span& b) {
    const uint32_t resource_a = trace.scopes[a.scope].resource;
    const uint32_t resource_b = trace.scopes[b.scope].resource;
    if (resource_a == resource_b) return true;
    const auto attributes_a = trace.attributes_of(trace.resources[resource_a].attributes);
    const auto attributes_b = trace.attributes_of(trace.resources[resource_b].attributes);
    return std::equal(attributes_a.begin(), attributes_a.end(), attributes_b.begin(), attributes_b.end(),
                      [](const model::Attribute& x, const model::Attribute& y) {
                          return x.key == y.key && x.value.text == y.value.text && x.value.integer == y.value.integer;
                      });
}

}  // namespace

std::vector<int64_t> clock_moves_ns(const model::SpanBatch& trace) {
    constexpr int64_t ROUNDING_NS = 2'000;  // formats that count microseconds cut the rest off
    const traceql::TraceTree tree(trace);
    std::vector<int64_t> out(trace.spans.size(), 0);
    bool any = false;
    for (const uint32_t i : tree.from_top()) {
        if (tree.parent(i) == traceql::TraceTree::NONE) continue;
        const model::Span& span = trace.spans[i];
        const model::Span& caller = trace.spans[tree.parent(i)];
        const int64_t caller_moved_ns = out[tree.parent(i)];
        if (!is_plausible(span) || !is_plausible(caller)) continue;
        if (have_one_clock(trace, span, caller)) {
            out[i] = caller_moved_ns;
            continue;
        }
        const int64_t caller_start_ns = caller.start_ns + caller_moved_ns;
        const int64_t room_ns = duration_ns_of(caller) - duration_ns_of(span);
        const int64_t early_ns = caller_start_ns - span.start_ns;
        if (early_ns <= ROUNDING_NS) continue;
        out[i] = early_ns + std::max<int64_t>(room_ns, 0) / 2;
        any = true;
    }
    return any ? out : std::vector<int64_t>();
}

}  // namespace belfry::jaeger
