#include "entity/index.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>

namespace belfry::entity {
namespace {

constexpr size_t SMALL_INDEX_LABEL_SETS = 5'000;
constexpr int64_t REFRESH_WAIT_MS = 500;
constexpr int64_t FIRST_REFRESH_WAIT_MS = 10'000;
// Pauses are multiples of the last duration, so a large index uses about 7% of a core while it is in use.
constexpr int64_t REFRESH_PAUSE_FACTOR = 20;
constexpr int64_t REBUILD_PAUSE_FACTOR = 50;
constexpr int64_t CACHED_AGE_MS = 60'000;
constexpr int64_t MAINTAINED_AGE_MS = 300'000;
constexpr int64_t UNUSED_TENANT_MS = 4 * Observations::DETAIL_MS;  // longer than a weekend
constexpr size_t CACHED_TENANTS_MAX = 1'000;                       // the least recently used is evicted
constexpr int64_t SCAN_OVERLAP_MS = 300'000;                       // for late data and clock skew

/// The age at which the range that ends at `age_ms` begins. Recent ranges are shorter, for a more precise `last_seen_ms`.
int64_t next_scan_age_ms(int64_t age_ms) {
    for (const int64_t minutes : {15, 60, 360, 1'440})
        if (age_ms < minutes * 60'000) return minutes * 60'000;
    return age_ms + Observations::DETAIL_MS;
}

}  // namespace

bool Index::Tenant::is_small() const {
    return snapshot->graph.observations().all().size() <= SMALL_INDEX_LABEL_SETS &&
           refresh_duration_ms <= REFRESH_WAIT_MS;
}

Index::Index(const Clock& clock, const EntityConfig& config, Sources sources, query::BudgetLimits limits)
    : clock_(clock),
      config_(config),
      sources_(sources),
      limits_(std::move(limits)),
      empty_(std::make_shared<Snapshot>(ScanResult{Observations(0, 0), {}})) {}

Index::~Index() {
    stop();
}

void Index::stop() {
    std::unique_lock lock(mutex_);
    *stopping_ = true;
    lock.unlock();
    changed_.notify_all();
    if (thread_.joinable()) thread_.join();
}

std::shared_ptr<Index::Tenant> Index::use(const std::string& name) {
    if (tenants_.size() >= CACHED_TENANTS_MAX && !tenants_.contains(name))
        tenants_.erase(std::ranges::min_element(tenants_, {}, [](const auto& entry) { return entry.second->used_ms; }));
    std::shared_ptr<Tenant>& tenant = tenants_[name];
    if (!tenant) tenant = std::make_shared<Tenant>(Tenant{.snapshot = empty_, .is_invalid = true});
    tenant->used_ms = clock_.monotonic_ms();
    return tenant;
}

void Index::refresh_if_older(const std::string& name, const std::shared_ptr<Tenant>& tenant, int64_t age_ms) {
    const int64_t pause_ms =
        std::max(age_ms, tenant->is_small() ? 0 : REFRESH_PAUSE_FACTOR * tenant->refresh_duration_ms);
    const bool is_due = tenant->is_invalid || clock_.monotonic_ms() - tenant->refreshed_ms >= pause_ms;
    if (!is_due || tenant->is_pending || *stopping_ || pending_.size() >= CACHED_TENANTS_MAX) return;
    tenant->is_pending = true;
    pending_.emplace_back(name, tenant);
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    changed_.notify_all();
}

std::shared_ptr<const Snapshot> Index::current(const std::string& tenant) {
    std::unique_lock lock(mutex_);
    const std::shared_ptr<Tenant> state = use(tenant);
    refresh_if_older(tenant, state, 0);
    if (!state->is_small()) return state->snapshot;
    const int64_t wait_ms = state->snapshot == empty_ ? FIRST_REFRESH_WAIT_MS : REFRESH_WAIT_MS;
    const std::weak_ptr<const Snapshot> before = state->snapshot;
    changed_.wait_for(lock, std::chrono::milliseconds(wait_ms),
                      [&] { return !state->is_pending || state->snapshot != before.lock() || *stopping_; });
    return state->snapshot;
}

std::shared_ptr<const Snapshot> Index::cached(const std::string& tenant) {
    const std::lock_guard lock(mutex_);
    const std::shared_ptr<Tenant> state = use(tenant);
    refresh_if_older(tenant, state, CACHED_AGE_MS);
    return state->snapshot;
}

std::vector<model::EntityRef> Index::resolve(const std::string& tenant, const model::EntityIdentity& identity) {
    return cached(tenant)->graph.resolve(identity);
}

void Index::invalidate(const std::string& tenant) {
    const std::lock_guard lock(mutex_);
    if (const auto found = tenants_.find(tenant); found != tenants_.end()) found->second->is_invalid = true;
}

void Index::maintain() {
    const std::lock_guard lock(mutex_);
    const int64_t now_ms = clock_.monotonic_ms();
    std::erase_if(tenants_, [&](const auto& entry) { return now_ms - entry.second->used_ms > UNUSED_TENANT_MS; });
    for (const auto& [name, tenant] : tenants_)
        if (!tenant->is_small() || tenant->snapshot->graph.observations().is_truncated())
            refresh_if_older(name, tenant, MAINTAINED_AGE_MS);
}

std::map<std::string, std::shared_ptr<const Snapshot>> Index::snapshots() const {
    const std::lock_guard lock(mutex_);
    std::map<std::string, std::shared_ptr<const Snapshot>> out;
    for (const auto& [name, tenant] : tenants_)
        out.emplace(name, tenant->snapshot);
    return out;
}

void Index::run() {
    pthread_setname_np(pthread_self(), "entities");
    for (;;) {
        std::shared_ptr<const Snapshot> previous;  // freed after the lock is released
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return *stopping_ || !pending_.empty(); });
        if (*stopping_) return;
        const auto [name, tenant] = std::move(pending_.front());
        pending_.pop_front();
        previous = tenant->snapshot;
        const int64_t start_ms = clock_.monotonic_ms();
        const bool rebuilds = std::exchange(tenant->is_invalid, false) || start_ms >= tenant->next_rebuild_ms;
        lock.unlock();
        std::shared_ptr<const Snapshot> next = refresh(name, *previous, rebuilds);
        lock.lock();
        tenant->snapshot = std::move(next);
        tenant->is_pending = false;
        tenant->refreshed_ms = clock_.monotonic_ms();
        const int64_t duration_ms = tenant->refreshed_ms - start_ms;
        if (rebuilds) tenant->next_rebuild_ms = tenant->refreshed_ms + REBUILD_PAUSE_FACTOR * duration_ms;
        // A rebuild does not tell how long a refresh takes, so it postpones the next one by ten seconds at most.
        tenant->refresh_duration_ms = rebuilds ? std::min(duration_ms, REFRESH_WAIT_MS) : duration_ms;
        changed_.notify_all();
    }
}

/// A rebuild scans the whole lookback period, which also finds backfilled data and forgets deleted data.
std::shared_ptr<const Snapshot> Index::refresh(const std::string& tenant,
                                               const Snapshot& previous,
                                               bool rebuilds) const {
    const int64_t now_ms = clock_.now_ms();
    const int64_t period_ms =
        rebuilds ? config_.lookback_ms
                 : std::clamp(now_ms - previous.scanned_ms + SCAN_OVERLAP_MS, SCAN_OVERLAP_MS, config_.lookback_ms);
    ScanResult scan{Observations(config_.label_sets_max, now_ms), previous.resource_keys};
    std::string error;
    for (int64_t age_ms = 0; age_ms < period_ms && !*stopping_; age_ms = next_scan_age_ms(age_ms)) {
        const auto back_to = [&](int64_t oldest_ms) {
            return model::TimeRange{now_ms - std::min(oldest_ms, period_ms),
                                    age_ms == 0 ? now_ms + SCAN_OVERLAP_MS : now_ms - age_ms};
        };
        const auto note = [&error](const Status& done) {
            if (!done.ok()) error = done.error().message;
        };
        query::Context context(tenant, limits_, clock_, {stopping_, std::make_shared<Warnings>()});
        if (age_ms % Observations::DETAIL_MS == 0)
            note(scan_metrics(sources_, context, back_to(age_ms + Observations::DETAIL_MS), scan));
        note(scan_logs_and_traces(sources_, context, back_to(next_scan_age_ms(age_ms)), now_ms - age_ms, scan));
    }
    if (!rebuilds || !error.empty())
        for (const auto& [observation, seen_ms] : previous.graph.observations().all())
            if (seen_ms > now_ms - config_.lookback_ms) scan.observations.add(observation, seen_ms);
    auto out = std::make_shared<Snapshot>(std::move(scan));
    out->scanned_ms = error.empty() ? now_ms : previous.scanned_ms;
    out->error = std::move(error);
    return out;
}

}  // namespace belfry::entity
