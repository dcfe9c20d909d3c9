#include "store/trace/thinning.h"

#include "base/hash.h"

#include <algorithm>
#include <numeric>
#include <unordered_map>

namespace belfry::store {
namespace {

constexpr int64_t QUIET_NS = 30'000'000'000;  // a trace whose last span ended so long ago is complete
constexpr size_t SLOW_OF = 100;               // the slowest of so many

struct Ranked {
    uint32_t trace = 0;
    uint64_t hash = 0;  // of its id
    int64_t duration_ns = 0;
};

/// 0 to 1.
double share_of(uint64_t hash) {
    return static_cast<double>(hash >> 11) * 0x1p-53;
}

bool has_error(const SpanTable& table, const SpanTable::Trace& trace) {
    for (uint32_t place = trace.first; place != SpanTable::NONE; place = table.spans[place].next)
        if (table.spans[place].status == model::SpanStatus::error) return true;
    return false;
}

/// Null until the root has ended: it is usually reported last, and an early report of it has no duration.
const SpanTable::Span* finished_root(const SpanTable& table, const SpanTable::Trace& trace) {
    for (uint32_t place = trace.first; place != SpanTable::NONE; place = table.spans[place].next) {
        const SpanTable::Span& span = table.spans[place];
        if (span.parent_id == model::SpanId{} && span.end_ns > span.start_ns) return &span;
    }
    return nullptr;
}

}  // namespace

std::vector<uint32_t> thinned(const SpanTable& table, const TraceSampling& sampling) {
    std::vector<uint32_t> out;
    int64_t newest_ns = INT64_MIN;
    for (const SpanTable::Trace& trace : table.traces)
        newest_ns = std::max(newest_ns, trace.newest_ns);
    std::unordered_map<uint64_t, std::vector<Ranked>> kinds;  // service and name
    for (uint32_t i = 0; i < table.traces.size(); ++i) {
        const SpanTable::Trace& trace = table.traces[i];
        const SpanTable::Span* const root = finished_root(table, trace);
        const bool in_progress = root == nullptr || duration_ns_of({trace.end_ns, newest_ns}) < QUIET_NS;
        if (trace.joined || in_progress || has_error(table, trace)) {
            out.push_back(i);
            continue;
        }
        const uint64_t service = service_of(table, table.resources[table.scopes[root->scope].resource]);
        const std::string_view id(reinterpret_cast<const char*>(trace.id.data()), trace.id.size());
        kinds[service << 32 | root->name].push_back({i, hash64(id), duration_ns_of({trace.begin_ns, trace.end_ns})});
    }
    for (auto& [kind, traces] : kinds) {
        const size_t least = std::min(traces.size(), static_cast<size_t>(sampling.keep_least));
        const auto by_hash = [](const Ranked& a, const Ranked& b) { return a.hash < b.hash; };
        std::nth_element(traces.begin(), traces.begin() + static_cast<ptrdiff_t>(least), traces.end(), by_hash);
        for (size_t i = 0; i < least; ++i)
            out.push_back(traces[i].trace);
        traces.erase(traces.begin(), traces.begin() + static_cast<ptrdiff_t>(least));
        const size_t slow = (traces.size() + least + SLOW_OF - 1) / SLOW_OF;
        const size_t slowest = std::min(slow, traces.size());
        const auto by_duration = [](const Ranked& a, const Ranked& b) {
            return std::pair(b.duration_ns, a.hash) < std::pair(a.duration_ns, b.hash);
        };
        std::nth_element(traces.begin(), traces.begin() + static_cast<ptrdiff_t>(slowest), traces.end(), by_duration);
        for (size_t i = 0; i < traces.size(); ++i)
            if (i < slowest || share_of(traces[i].hash) < sampling.keep_ratio) out.push_back(traces[i].trace);
    }
    return out;
}

}  // namespace belfry::store
