#include "datapath/disk_budget.h"

#include "base/log.h"

namespace belfry::datapath {
namespace {

constexpr uint64_t WAL_SHARE_DIVISOR = 4;
// The interval doubles while flushes do not help, as when a forwarding backlog holds the WAL.
constexpr int64_t BUDGET_FLUSH_MS_MIN = 30'000;
constexpr int64_t BUDGET_FLUSH_MS_MAX = 600'000;

/// The store with the newest file of a plan evicts last. Otherwise, it could end the excess while older files remain.
bool waits_for_others(size_t index,
                      const std::vector<store::StoreFiles>& stores,
                      const std::vector<std::set<std::string>>& plan) {
    std::pair<int64_t, size_t> newest{INT64_MIN, index};
    bool has_others = false;
    for (size_t i = 0; i < stores.size(); ++i) {
        has_others = has_others || (i != index && !plan[i].empty());
        for (const store::FileEntry& file : stores[i].files)
            if (plan[i].contains(file.name)) newest = std::max(newest, std::pair(file.max_ms, i));
    }
    return has_others && newest.second == index;
}

}  // namespace

std::vector<store::StoreFiles> DiskBudget::files() const {
    std::vector<store::StoreFiles> out;
    for (const StoreComponent* one : path_.stores())
        out.push_back(one->base_store().stored_files());
    return out;
}

uint64_t DiskBudget::captured_bytes() const {
    return live_ ? live_->captured_bytes.load() : 0;
}

uint64_t DiskBudget::bytes_for_stores(uint64_t budget_bytes) const {
    const uint64_t share_bytes = budget_bytes / WAL_SHARE_DIVISOR;
    return budget_bytes - std::min(path_.wal().log_use().used_bytes, share_bytes) -
           std::min(captured_bytes(), share_bytes);
}

void DiskBudget::enforce(StoreComponent& store) {
    const uint64_t budget_bytes = store.disk_budget_bytes();
    if (budget_bytes == 0) return;
    const auto index = static_cast<size_t>(std::ranges::find(path_.stores(), &store) - path_.stores().begin());
    const std::vector<store::StoreFiles> stores = files();
    const auto plan = store::plan_eviction(stores, bytes_for_stores(budget_bytes));
    Status done = waits_for_others(index, stores, plan) ? Status() : store.base_store().evict_parts(plan[index]);
    const bool is_wal_too_large = path_.wal().log_use().used_bytes > budget_bytes / WAL_SHARE_DIVISOR;
    if (!is_wal_too_large) flush_interval_ms_ = 0;
    if (done.ok() && is_wal_too_large && clock_.monotonic_ms() >= next_flush_ms_) {
        flush_interval_ms_ = std::clamp(2 * flush_interval_ms_, BUDGET_FLUSH_MS_MIN, BUDGET_FLUSH_MS_MAX);
        next_flush_ms_ = clock_.monotonic_ms() + flush_interval_ms_;
        done = store.flush();
    }
    if (!done.ok()) log_warn("app", "cannot enforce the disk budget; will retry", {{"error", done.error().message}});
}

}  // namespace belfry::datapath
