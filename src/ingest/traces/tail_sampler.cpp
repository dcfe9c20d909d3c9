#include "ingest/traces/tail_sampler.h"

#include "base/hash.h"
#include "model/span_parts.h"
#include "model/span_text.h"

#include <algorithm>
#include <cmath>

namespace belfry::ingest {
namespace {

constexpr uint64_t SLOWEST_OF = 100;
constexpr double BUCKETS_PER_DOUBLING = 64;
constexpr int64_t BACKLOG_AGE_MS_MIN = 5 * 60'000;

struct RootSpan {
    model::Span* span = nullptr;
    uint64_t operation = 0;
    double share = 0;  // from 0 to 1, by trace ID
    int32_t bucket = 0;
};

/// Those without an error that ended at `from_ms` or later, ordered so that the order of spans in a request does not matter.
std::vector<RootSpan> ordinary_roots(std::string_view tenant, model::SpanBatch& batch, int64_t from_ms) {
    std::vector<RootSpan> out;
    for (model::Span& span : batch.spans) {
        if (!model::is_finished_root(span) || span.status == model::SpanStatus::error) continue;
        if (span.end_ns / 1'000'000 < from_ms || (span.flags & model::SPAN_IMPORTED) != 0) continue;
        const uint64_t id = hash64({reinterpret_cast<const char*>(span.trace_id.data()), span.trace_id.size()});
        const auto duration_ns = static_cast<double>(model::duration_ns_of(span));
        out.push_back({.span = &span,
                       .operation = hash64(span.name, hash64(model::service_of(batch, span), hash64(tenant))),
                       .share = static_cast<double>(id >> 11) * 0x1p-53,
                       .bucket = static_cast<int32_t>(std::log2(duration_ns) * BUCKETS_PER_DOUBLING)});
    }
    std::sort(out.begin(), out.end(), [](const RootSpan& a, const RootSpan& b) { return a.share < b.share; });
    return out;
}

}  // namespace

void TailSampler::Operation::add(int32_t index) {
    auto at = std::partition_point(durations.begin(), durations.end(), [&](Bucket one) { return one.index > index; });
    if (at == durations.end() || at->index != index) at = durations.insert(at, {index, 0});
    ++at->traces;
    ++traces;
}

bool TailSampler::Operation::is_slow(int32_t index, double share) const {
    uint64_t left = (traces + SLOWEST_OF - 1) / SLOWEST_OF;
    for (const Bucket& bucket : durations) {
        if (bucket.index == index) return share * bucket.traces < static_cast<double>(left);
        if (bucket.traces >= left) break;
        left -= bucket.traces;
    }
    return false;
}

bool TailSampler::mark(std::string_view tenant, model::SpanBatch& batch) {
    bool changed = false;
    for (model::Span& span : batch.spans) {
        changed |= (span.flags & model::SPAN_SAMPLED_OUT) != 0;
        span.flags &= ~model::SPAN_SAMPLED_OUT;
    }
    if (config_.keep_ratio >= 1) return changed;
    // The decision wait runs in span time. For a root from a backlog it may be over before other agents deliver the rest of
    // the trace, so such traces are kept.
    const int64_t now_ms = clock_.now_ms();
    const std::vector<RootSpan> roots =
        ordinary_roots(tenant, batch, now_ms - std::max(BACKLOG_AGE_MS_MIN, config_.window_ms / 2));
    const int64_t window = now_ms / config_.window_ms;
    const std::lock_guard lock(mutex_);
    if (std::exchange(window_, window) != window) operations_.clear();
    for (const RootSpan& root : roots)
        if (operations_.size() < OPERATIONS_MAX || operations_.contains(root.operation))
            operations_[root.operation].add(root.bucket);
    for (const RootSpan& root : roots) {
        const auto known = operations_.find(root.operation);
        if (known == operations_.end() || ++known->second.decided <= config_.keep_least ||
            root.share < config_.keep_ratio || known->second.is_slow(root.bucket, root.share))
            continue;
        root.span->flags |= model::SPAN_SAMPLED_OUT;
        changed = true;
    }
    return changed;
}

}  // namespace belfry::ingest
