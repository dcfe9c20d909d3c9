#include "store/trace/sampling.h"

#include "model/span_parts.h"

#include <algorithm>

namespace belfry::store {
namespace {

constexpr int64_t DECISION_WAIT_MS_MIN = 30'000;
/// How long spans wait for their root. Longer traces are kept, because their first spans have stopped waiting.
constexpr int64_t ROOT_WAIT_NS = 3'600'000'000'000;

}  // namespace

struct SamplingRule::Facts {
    bool is_kept = false;
    bool is_flagged = false;
    SpanTimes times{INT64_MAX, INT64_MIN};

    template <typename Span>
    void add(const Span& span) {
        const bool flagged = (span.flags & model::SPAN_SAMPLED_OUT) != 0;
        is_flagged |= flagged;
        is_kept |= span.status == model::SpanStatus::error || (!flagged && model::is_finished_root(span));
        times = {std::min(times.start_ns, span.start_ns), std::max(times.end_ns, span.end_ns)};
    }
};

SamplingRule::SamplingRule(const TraceStoreConfig& config, int64_t newest_ns)
    : newest_ns_(newest_ns), wait_ns_(std::max(config.seal_interval_ms, DECISION_WAIT_MS_MIN) * 1'000'000) {}

SamplingVerdict SamplingRule::verdict(const Facts& facts) const {
    if (facts.is_kept || duration_ns_of(facts.times) >= ROOT_WAIT_NS) return SamplingVerdict::keep;
    if (!has_waited(facts.times.end_ns)) return SamplingVerdict::pending;
    if (facts.is_flagged) return SamplingVerdict::drop;
    const bool waits_for_root = duration_ns_of({facts.times.start_ns, newest_ns_}) - wait_ns_ < ROOT_WAIT_NS;
    return waits_for_root ? SamplingVerdict::pending : SamplingVerdict::keep;
}

SamplingVerdict SamplingRule::verdict(const model::SpanBatch& trace) const {
    Facts facts;
    for (const model::Span& span : trace.spans)
        facts.add(span);
    return verdict(facts);
}

SamplingVerdict SamplingRule::verdict(const SpanTable& table, const SpanTable::Trace& trace) const {
    Facts facts;
    for (uint32_t at = trace.first; at != SpanTable::NONE; at = table.spans[at].next)
        facts.add(table.spans[at]);
    return verdict(facts);
}

std::vector<uint32_t> sampled_traces(const SpanTable& table, const SamplingRule& rule) {
    // What arrived after a recent span has arrived recently, even if it is old: the rest of a backlog may be on its way.
    uint32_t first_recent = 0;
    while (first_recent < table.spans.size() && rule.has_waited(table.spans[first_recent].start_ns))
        ++first_recent;
    std::vector<uint32_t> out;
    for (uint32_t i = 0; i < table.traces.size(); ++i) {
        const SpanTable::Trace& trace = table.traces[i];
        if (trace.joined || trace.last >= first_recent || rule.verdict(table, trace) != SamplingVerdict::drop)
            out.push_back(i);
    }
    return out;
}

}  // namespace belfry::store
