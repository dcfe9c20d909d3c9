#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "query/warnings.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>

namespace belfry::query {

/// The memory of all queries that run at one time, as they estimate it. Any thread.
class MemoryPool {
  public:
    explicit MemoryPool(uint64_t bytes_max) : bytes_max_(bytes_max) {}
    /// False: other queries hold too much; nothing was reserved.
    [[nodiscard]] bool take(uint64_t bytes) {
        if (used_.fetch_add(bytes, std::memory_order_relaxed) + bytes <= bytes_max_) return true;
        give_back(bytes);
        return false;
    }
    void give_back(uint64_t bytes) { used_.fetch_sub(bytes, std::memory_order_relaxed); }
    [[nodiscard]] uint64_t used() const { return used_.load(std::memory_order_relaxed); }
    [[nodiscard]] uint64_t bytes_max() const { return bytes_max_; }

  private:
    const uint64_t bytes_max_;
    std::atomic<uint64_t> used_{0};
};

/// Limits of one query. 0 = no limit.
struct BudgetLimits {
    uint64_t samples_max = 50'000'000;       // samples read
    uint64_t series_max = 1'000'000;         // series selected
    uint64_t memory_bytes_max = 2ULL << 30;  // estimate of what results and buffers hold
    int64_t wall_ms_max = 120'000;
    uint64_t all_memory_bytes_max = 0;       // of all queries together; 0: a share of the machine's memory
    std::shared_ptr<MemoryPool> all_memory;  // made of that at the start; null: no common limit
};

/// What a query may use and has used. Shared by all threads of the query; every `charge_*` answers `exhausted` (too much),
/// `try_again` (others use the memory) or `timeout` once a limit is passed, with a sentence for the user; `cancel` makes
/// the next charge fail. What was charged for memory is given back at the end.
class Budget {
  public:
    Budget(const BudgetLimits& limits, const Clock& clock);
    ~Budget();
    Budget(const Budget&) = delete;
    Budget& operator=(const Budget&) = delete;

    [[nodiscard]] Status charge_samples(uint64_t count);
    [[nodiscard]] Status charge_series(uint64_t count);
    [[nodiscard]] Status charge_memory(uint64_t bytes);
    void release_memory(uint64_t bytes);
    /// Runs `work` the first time it is called for this query; other threads of the query wait for that.
    void once(const std::function<void()>& work) { std::call_once(once_, work); }
    /// For loops without charges: time and cancellation only.
    [[nodiscard]] Status check() const;
    /// The client went away or the server stops. Any thread.
    void cancel() { cancelled_.store(true, std::memory_order_relaxed); }
    /// Cancels when the flag (a request's `disconnected`; may be null) becomes true. Before the query starts.
    void cancel_with(std::shared_ptr<const std::atomic<bool>> flag) { cancel_flag_ = std::move(flag); }
    void count_bytes_read(uint64_t bytes) { bytes_read_.fetch_add(bytes, std::memory_order_relaxed); }

    [[nodiscard]] uint64_t samples() const { return samples_.load(std::memory_order_relaxed); }
    [[nodiscard]] uint64_t series() const { return series_.load(std::memory_order_relaxed); }
    [[nodiscard]] uint64_t bytes_read() const { return bytes_read_.load(std::memory_order_relaxed); }
    [[nodiscard]] int64_t elapsed_ms() const { return clock_.monotonic_ms() - start_ms_; }
    [[nodiscard]] const BudgetLimits& limits() const { return limits_; }
    /// Those of the request during which the query was created; null if there was none.
    [[nodiscard]] const std::shared_ptr<Warnings>& warnings() const { return warnings_; }

  private:
    const BudgetLimits limits_;
    const Clock& clock_;  // outlives this
    const int64_t start_ms_;
    const std::shared_ptr<Warnings> warnings_ = WarningScope::current();
    std::atomic<uint64_t> samples_{0};
    std::atomic<uint64_t> series_{0};
    std::atomic<uint64_t> memory_bytes_{0};
    std::once_flag once_;
    std::atomic<uint64_t> bytes_read_{0};
    std::atomic<bool> cancelled_{false};
    std::shared_ptr<const std::atomic<bool>> cancel_flag_;
};

}  // namespace belfry::query
