#include "store/trace/duration_bounds.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "model/span_parts.h"

#include <map>

namespace belfry::store {
namespace {

constexpr size_t BOUND_BYTES = sizeof(uint32_t) + sizeof(int64_t);

uint32_t service_hash(std::string_view name) {
    return name.empty() || name == model::UNKNOWN_SERVICE ? 0 : static_cast<uint32_t>(hash64(name));
}

uint32_t service_hash(const SpanTable& table, size_t resource) {
    return service_hash(table.texts[service_of(table, table.resources[resource])]);
}

}  // namespace

std::string encode_duration_bounds(const SpanTable& table,
                                   std::span<const uint32_t> resources,
                                   std::span<const int64_t> longest_ns) {
    std::map<uint32_t, int64_t> services;
    for (size_t i = 0; i < resources.size(); ++i) {
        int64_t& longest = services[service_hash(table, resources[i])];
        longest = std::max(longest, longest_ns[i]);
    }
    std::string out;
    for (const auto& [service, longest] : services) {
        put_le(out, service);
        put_le(out, longest);
    }
    return out;
}

DurationFilter::DurationFilter(const model::TraceScan& scan) {
    using model::SpanOperator;
    for (const model::SpanCondition& c : scan.conditions) {
        const bool is_equal = c.op == SpanOperator::equal;
        if (c.field == model::SpanField::duration_ns && c.value.kind == model::ValueKind::integer &&
            (is_equal || c.op == SpanOperator::greater || c.op == SpanOperator::greater_equal))
            duration_ns_min_ = std::max(duration_ns_min_, c.value.integer);
        if (c.field == model::SpanField::service && c.value.kind == model::ValueKind::text && is_equal &&
            (scan.one_span_meets_all || !scan.whole_traces))
            service_ = service_hash(c.value.text);
    }
}

bool DurationFilter::may_meet(std::string_view bounds) const {
    if (bounds.empty() || duration_ns_min_ == 0) return true;
    for (; bounds.size() >= BOUND_BYTES; bounds.remove_prefix(BOUND_BYTES))
        if (may_be(get_le<uint32_t>(bounds.data())) &&
            get_le<int64_t>(bounds.data() + sizeof(uint32_t)) >= duration_ns_min_)
            return true;
    return false;
}

bool DurationFilter::may_meet(const SpanTable& table, std::span<const int64_t> longest_ns) const {
    if (duration_ns_min_ == 0) return true;
    for (size_t i = 0; i < longest_ns.size(); ++i)
        if (longest_ns[i] >= duration_ns_min_ && may_be(service_hash(table, i))) return true;
    return false;
}

}  // namespace belfry::store
