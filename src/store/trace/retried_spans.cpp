#include "store/trace/retried_spans.h"

#include "store/kv/cached_file.h"

namespace belfry::store {
namespace {

/// A trace of the head of which older sources may have spans.
struct Candidate {
    int64_t begin_ns = 0;
    uint32_t place = 0;
    model::TraceId id{};
};

/// No span of the sources starts later.
int64_t latest_start_ns(const TraceMerge::Sources& sources, std::string_view tenant) {
    int64_t out = INT64_MIN;
    for (const auto& file : sources.files)
        if (const std::optional<uint32_t> place = file->find_tenant(tenant))
            for (const BlockSummary& block : file->tenants()[*place].blocks)
                out = std::max(out, block.newest_ns);
    for (const auto& epoch : sources.epochs)
        out = std::max<int64_t>(out, epoch->newest_ns);
    return out;
}

/// Oldest first, which is about the order of their blocks. A long trace that only gains newer spans is left out.
std::vector<Candidate> candidates_of(const SpanEpoch& head, std::string_view tenant, size_t first, int64_t latest_ns) {
    std::vector<Candidate> out;
    const std::shared_lock lock(head.mutex);
    const SpanRows& rows = head.tenants.find(tenant)->second;
    const SpanTable& table = rows.table();
    for (const uint32_t place : rows.joined()) {
        const SpanTable::Trace& trace = table.traces[place];
        uint32_t at = trace.last < first ? SpanTable::NONE : trace.first;
        while (at != SpanTable::NONE && (at < first || table.spans[at].start_ns > latest_ns))
            at = table.spans[at].next;
        if (at != SpanTable::NONE) out.push_back({trace.begin_ns, place, trace.id});
    }
    std::sort(out.begin(), out.end(), [](const Candidate& a, const Candidate& b) { return a.begin_ns < b.begin_ns; });
    return out;
}

}  // namespace

std::vector<uint32_t> retried_spans(const SpanEpoch& head,
                                    std::string_view tenant,
                                    size_t first,
                                    TraceMerge::Sources older) {
    const kv::CachedPagesOnly no_downloads;  // a flush holds up ingestion, and must succeed while the origin is down
    std::vector<uint32_t> out;
    const std::vector<Candidate> candidates = candidates_of(head, tenant, first, latest_start_ns(older, tenant));
    TraceMerge stored(std::move(older), tenant, nullptr, ReadContext::strict());
    TraceBuilder builder;
    builder.keep_sampling_flags();
    stored.keep_sampling_flags();
    SpanRows both;  // in one table, equal spans have equal numbers
    SpanOrder order;
    for (const Candidate& candidate : candidates) {
        const Result<const model::SpanBatch*> earlier = stored.find_one_of_many(candidate.id);
        if (!earlier.ok() || (*earlier)->spans.empty()) continue;
        both.clear();
        both.add(**earlier);
        const std::shared_lock lock(head.mutex);
        const SpanTable& table = head.tenants.find(tenant)->second.table();
        const SpanTable::Trace& trace = table.traces[candidate.place];
        builder.clear();
        builder.add(table, trace);
        both.add(builder.finish_ordered());
        (void)order.settle(both.table(), both.table().traces.front());
        std::vector<bool> is_distinct(both.table().spans.size());
        for (const SpanOrder::Key& key : order.keys)
            is_distinct[key.place] = true;
        size_t in_both = (*earlier)->spans.size();
        for (uint32_t at = trace.first; at != SpanTable::NONE; at = table.spans[at].next)
            if (!is_distinct[in_both++] && at >= first) out.push_back(at);
    }
    std::sort(out.begin(), out.end());
    return out;
}

}  // namespace belfry::store
