#include "ingest/traces/service_limits.h"

#include "base/hash.h"
#include "codec/otlp_spans.h"
#include "model/span_text.h"

namespace belfry::ingest {
namespace {

/// Where a trace stands in [0, 1): all its spans at the same place, so that a lower share keeps some of the traces that a higher
/// one keeps, whole.
double place_of(const model::TraceId& id) {
    constexpr double SIZE = 18'446'744'073'709'551'616.0;  // 2^64
    return static_cast<double>(hash64({reinterpret_cast<const char*>(id.data()), id.size()})) / SIZE;
}

/// Of what a limit allows within the window; above 1 it is too much.
double share(uint64_t sum, uint64_t per_s) {
    return per_s == 0 ? 0 : static_cast<double>(sum) / static_cast<double>(per_s * ServiceLimits::WINDOW_S);
}

}  // namespace

void ServiceLimits::Window::add(int64_t now_s, uint64_t value) {
    Slot& slot = slots_[static_cast<size_t>(now_s % WINDOW_S)];
    if (slot.at_s != now_s) slot = {now_s, 0};
    slot.value += value;
}

uint64_t ServiceLimits::Window::sum(int64_t now_s) const {
    uint64_t out = 0;
    for (const Slot& slot : slots_)
        if (slot.at_s > now_s - WINDOW_S && slot.at_s < now_s + WINDOW_S) out += slot.value;
    return out;
}

ServiceLimits::Service& ServiceLimits::service_of(std::string_view tenant, std::string_view name, int64_t now_s) {
    Key key(tenant, name);
    if (const auto known = services_.find(key); known != services_.end()) {
        known->second.last_s = now_s;
        return known->second;
    }
    if (services_.size() >= SERVICES_MAX)
        std::erase_if(services_, [&](const auto& one) { return one.second.last_s <= now_s - WINDOW_S; });
    if (services_.size() >= SERVICES_MAX) key = {std::string(tenant), ""};
    Service& out = services_[key];
    out.last_s = now_s;
    for (const ServiceLimit& limit : config_.limits) {
        if (out.limit != nullptr) break;
        if ((limit.service.empty() || limit.service == name) && (limit.tenant.empty() || limit.tenant == tenant))
            out.limit = &limit;
    }
    return out;
}

ServiceLimits::Verdict ServiceLimits::evaluate(
    const ServiceLimit& limit, Usage& usage, const model::Span& span, uint64_t bytes, int64_t now_s) {
    usage.spans.came.add(now_s, 1);
    usage.bytes.came.add(now_s, bytes);
    if (limit.beyond == ServiceLimit::Beyond::sample) {
        const double most = std::max(share(usage.spans.came.sum(now_s), limit.spans_per_s),
                                     share(usage.bytes.came.sum(now_s), limit.bytes_per_s));
        return most > 1 && place_of(span.trace_id) * most >= 1 ? Verdict::leave_out : Verdict::take;
    }
    const double most = std::max(share(usage.spans.taken.sum(now_s) + 1, limit.spans_per_s),
                                 share(usage.bytes.taken.sum(now_s) + bytes, limit.bytes_per_s));
    if (most > 1) return Verdict::refuse;
    usage.spans.taken.add(now_s, 1);
    usage.bytes.taken.add(now_s, bytes);
    return Verdict::take;
}

std::vector<ServiceLimits::Verdict> ServiceLimits::evaluate(std::string_view tenant, const model::SpanBatch& batch) {
    std::vector<Verdict> out;
    if (empty()) return out;
    const int64_t now_s = clock_.monotonic_ms() / 1'000;
    const int64_t late_before_s = clock_.now_ms() / 1'000 - WINDOW_S;
    bool all_taken = true;
    const std::lock_guard lock(mutex_);
    uint32_t scope = UINT32_MAX;
    Service* service = nullptr;
    for (const model::Span& span : batch.spans) {
        if (span.scope != scope) {
            scope = span.scope;
            service = &service_of(tenant, model::service_of(batch, span), now_s);
        }
        Verdict verdict = Verdict::take;
        if (service->limit != nullptr) {
            const uint64_t bytes = service->limit->bytes_per_s > 0 ? codec::otlp_span_bytes(batch, span) : 0;
            const int64_t end_s = std::max(span.start_ns, span.end_ns) / 1'000'000'000;
            const bool is_late = end_s > 0 && end_s < late_before_s;
            service->late_end_s = is_late ? end_s : 0;
            verdict = evaluate(*service->limit, is_late ? service->late : service->live, span, bytes,
                               is_late ? end_s : now_s);
        }
        all_taken &= verdict == Verdict::take;
        out.push_back(verdict);
    }
    if (all_taken) out.clear();
    return out;
}

std::vector<ServiceLimits::Load> ServiceLimits::busiest(size_t count_max) const {
    const int64_t now_s = clock_.monotonic_ms() / 1'000;
    std::vector<std::pair<double, Load>> all;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [key, service] : services_) {
            if (service.limit == nullptr) continue;
            const bool is_late = service.late_end_s > 0 && service.last_s > now_s - WINDOW_S;
            const Usage& usage = is_late ? service.late : service.live;
            const uint64_t spans = usage.spans.came.sum(is_late ? service.late_end_s : now_s);
            const uint64_t bytes = usage.bytes.came.sum(is_late ? service.late_end_s : now_s);
            all.emplace_back(
                std::max(share(spans, service.limit->spans_per_s), share(bytes, service.limit->bytes_per_s)),
                Load{.service = key.second,
                     .tenant = key.first,
                     .limit = service.limit,
                     .spans_per_s = spans / WINDOW_S,
                     .bytes_per_s = bytes / WINDOW_S});
        }
    }
    std::stable_sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
    std::vector<Load> out;
    for (size_t i = 0; i < std::min(count_max, all.size()); ++i)
        out.push_back(std::move(all[i].second));
    return out;
}

}  // namespace belfry::ingest
