#include "query/analysis/call_tree.h"

#include "model/span_text.h"
#include "query/analysis/span_times.h"

namespace belfry::analysis {

uint32_t CallTree::place_of(uint32_t parent, std::string_view service, std::string_view name) {
    key_ = std::to_string(parent);
    ((key_ += ' ') += std::to_string(service.size())) += ' ';
    (key_ += service) += name;
    const auto found = places_.find(key_);
    if (found != places_.end()) return found->second;
    if (calls_.size() == CALLS_MAX) return NONE;
    const auto place = static_cast<uint32_t>(calls_.size());
    Call& call = calls_.emplace_back();
    call.parent = parent;
    call.service = service;
    call.name = name;
    places_.emplace(key_, place);
    constexpr uint64_t ENTRY_BYTES = 250;
    bytes_ += ENTRY_BYTES + 2 * key_.size();
    return place;
}

void CallTree::add(traceql::TraceView& trace) {
    const model::SpanBatch& batch = trace.batch();
    const traceql::TraceTree& tree = trace.tree();
    const std::vector<int64_t> self = self_ns_of(batch, tree);
    const std::vector<int64_t> critical = critical_ns_of(batch, tree);
    std::vector<uint32_t> place(batch.spans.size(), NONE);
    ++traces_;
    for (const uint32_t i : tree.from_top()) {
        const model::Span& span = batch.spans[i];
        const uint32_t above = tree.parent(i);
        const uint32_t parent = above == traceql::TraceTree::NONE ? NONE : place[above];
        place[i] = place_of(parent, service_of(batch, span), span.name);
        const bool fits = place[i] != NONE;
        if (!fits) {
            ++left_out_;
            place[i] = parent;
            if (parent == NONE) continue;
        }
        Call& call = calls_[place[i]];
        call.self_ns += self[i];
        call.critical_ns += critical[i];
        if (!fits) continue;
        ++call.count;
        if (span.status == model::SpanStatus::error) ++call.errors;
        if (duration_ns_of(span) <= call.longest_ns) continue;
        call.longest_ns = duration_ns_of(span);
        call.trace = span.trace_id;
        call.span = span.span_id;
    }
}

}  // namespace belfry::analysis
