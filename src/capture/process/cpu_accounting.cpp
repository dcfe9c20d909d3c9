#include "capture/process/cpu_accounting.h"

#include "capture/process/host_files.h"

#include <algorithm>
#include <utility>

namespace belfry::capture {

/// An exit can be reported after the first scan that misses the process.
constexpr int UNOBSERVED_PERIODS_MAX = 2;

CpuAccounting::Account& CpuAccounting::update(const table::Uint128& upid, const Counters& totals) {
    const bool is_new = std::cmp_greater_equal(upid.low * PROC_TICK_NS, new_since_ns_);
    Account& account = accounts_.try_emplace(upid, Account{.reported = is_new ? Counters{} : totals}).first->second;
    std::ranges::transform(account.totals, totals, account.totals.begin(), std::ranges::max);
    account.unobserved_periods = 0;
    return account;
}

void CpuAccounting::write(const table::Uint128& upid, Account& account, int64_t time_ns, int64_t period_ns) {
    Counters used{};
    std::ranges::transform(account.totals, std::exchange(account.reported, account.totals), used.begin(), std::minus());
    sink_.append(table::TableId::process_cpu,
                 std::array<table::Cell, 6>{time_ns, upid, used[0], period_ns, used[1], used[2]});
}

void CpuAccounting::observe(const table::Uint128& upid, const Counters& totals) {
    const std::lock_guard lock(mutex_);
    update(upid, totals);
}

void CpuAccounting::observe_exit(const table::Uint128& upid, int64_t total_ns, int64_t time_ns) {
    const std::lock_guard lock(mutex_);
    const bool is_kept = accounts_.size() < PROCESSES_MAX || accounts_.contains(upid);
    Account& account = update(upid, {total_ns});
    if (is_kept) return;
    write(upid, account, time_ns, 0);
    accounts_.erase(upid);
}

void CpuAccounting::flush(int64_t time_ns, int64_t since_boot_ns) {
    const std::lock_guard lock(mutex_);
    for (auto& [upid, account] : accounts_)
        if (account.unobserved_periods++ == 0 && (has_baseline_ || account.totals != account.reported))
            write(upid, account, time_ns, has_baseline_ ? since_boot_ns - flushed_ns_ : 0);
    has_baseline_ = true;
    std::erase_if(accounts_,
                  [](const auto& entry) { return entry.second.unobserved_periods > UNOBSERVED_PERIODS_MAX; });
    new_since_ns_ = std::exchange(flushed_ns_, since_boot_ns);
}

}  // namespace belfry::capture
