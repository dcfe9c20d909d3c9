#include "http/query_scheduler.h"

#include <algorithm>

namespace belfry::http {

QueryScheduler::Submitted QueryScheduler::submit(Query query) {
    const std::lock_guard lock(mutex_);
    auto tenant = std::ranges::find(tenants_, query.tenant, &Tenant::name);
    if (tenant == tenants_.end()) {
        tenant = tenants_.emplace(tenants_.end());
        tenant->name = std::move(query.tenant);
    }
    tenant->waiting.push_back(std::move(query.job));
    ++waiting_;
    Submitted out{.started = start_next(), .shed = nullptr};
    if (waiting_ > limits_.waiting_max) out.shed = shed_one();
    return out;
}

std::optional<QueryScheduler::Query> QueryScheduler::finish(const std::string& tenant) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(tenants_, tenant, &Tenant::name);
    INVARIANT(found != tenants_.end() && found->running > 0, "only a started query finishes");
    --found->running;
    --running_;
    forget_idle_tenants();
    return start_next();
}

std::optional<QueryScheduler::Query> QueryScheduler::start_next() {
    const auto next = std::ranges::min_element(
        tenants_, {}, [](const Tenant& tenant) { return tenant.waiting.empty() ? SIZE_MAX : tenant.running; });
    if (next == tenants_.end() || next->waiting.empty()) return std::nullopt;
    if (running_ >= limits_.slots + (next->running == 0 ? 1U : 0U)) return std::nullopt;
    Query out{next->name, std::move(next->waiting.front())};
    next->waiting.pop_front();
    --waiting_;
    ++next->running;
    ++running_;
    tenants_.splice(tenants_.end(), tenants_, next);
    return out;
}

std::unique_ptr<Job> QueryScheduler::shed_one() {
    Tenant& longest =
        *std::ranges::max_element(tenants_, {}, [](const Tenant& tenant) { return tenant.waiting.size(); });
    std::unique_ptr<Job> out = std::move(longest.waiting.back());
    longest.waiting.pop_back();
    --waiting_;
    forget_idle_tenants();
    return out;
}

size_t QueryScheduler::waiting_count() {
    const std::lock_guard lock(mutex_);
    return waiting_;
}

void QueryScheduler::forget_idle_tenants() {
    tenants_.remove_if([](const Tenant& tenant) { return tenant.running == 0 && tenant.waiting.empty(); });
}

}  // namespace belfry::http
