#pragma once

#include "base/clock.h"
#include "base/result.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

namespace belfry::query {

/// The memory of all queries that run at one time, as they estimate it. Any thread.
class MemoryPool {
  public:
    /// `trim`, which may be null, returns freed memory to the kernel. The allocator keeps each thread's peak otherwise.
    explicit MemoryPool(uint64_t bytes_max, std::function<void()> trim = {})
        : bytes_max_(bytes_max), trim_(std::move(trim)) {}
    /// Another pool with the same `trim`.
    [[nodiscard]] std::shared_ptr<MemoryPool> with_size(uint64_t bytes_max) const {
        return std::make_shared<MemoryPool>(bytes_max, trim_);
    }
    /// Calls `trim` if much was given back since the last time. A query does so as it starts, when earlier results are freed.
    void trim_if_due();
    /// `reclaim` gives back memory that is only borrowed, such as the result cache's. Set before the pool is shared.
    void set_reclaim(std::function<void()> reclaim) { reclaim_ = std::move(reclaim); }
    /// `take`, for which borrowed memory makes way.
    [[nodiscard]] bool take_or_reclaim(uint64_t bytes);
    /// False: other queries hold too much; nothing was reserved.
    [[nodiscard]] bool take(uint64_t bytes) {
        if (used_.fetch_add(bytes, std::memory_order_relaxed) + bytes <= bytes_max_) return true;
        give_back(bytes);
        return false;
    }
    void give_back(uint64_t bytes) {
        used_.fetch_sub(bytes, std::memory_order_relaxed);
        untrimmed_bytes_.fetch_add(bytes, std::memory_order_relaxed);
    }
    [[nodiscard]] uint64_t used() const { return used_.load(std::memory_order_relaxed); }
    [[nodiscard]] uint64_t bytes_max() const { return bytes_max_; }

  private:
    const uint64_t bytes_max_;
    const std::function<void()> trim_;
    std::function<void()> reclaim_;
    std::atomic<uint64_t> used_{0};
    std::atomic<uint64_t> untrimmed_bytes_{0};
};

class Budget;
class ResultCache;

/// Limits of one query. 0 = no limit.
struct BudgetLimits {
    uint64_t samples_max = 0;                // samples, log lines or spans read
    uint64_t series_max = 1'000'000;         // series selected
    uint64_t memory_bytes_max = 2ULL << 30;  // estimate of what results and buffers hold
    int64_t wall_ms_max = 120'000;
    uint64_t all_memory_bytes_max = 0;       // of all queries together; 0: a share of the machine's memory
    std::shared_ptr<MemoryPool> all_memory;  // made of that at the start; null: no common limit
    bool is_background = false;              // a rule or an alarm, whose memory pool is separate from that of clients
    /// If set, it is called with the new total before each charge of memory, and may block.
    std::function<Status(const Budget& budget, uint64_t bytes)> admit_memory;
    uint64_t cache_bytes_max = 128ULL << 20;
    std::shared_ptr<ResultCache> cache;  // created from that at startup; null: results are not cached

    /// The smaller of `memory_bytes_max` and the size of the pool.
    [[nodiscard]] uint64_t usable_memory_bytes() const;
};

/// With a new pool, a quarter the size of the clients' pool.
[[nodiscard]] BudgetLimits background_limits(BudgetLimits limits);
/// The query failed because of the memory that other queries hold.
[[nodiscard]] bool is_pool_exhausted(const Error& error);

/// What a query may use and has used. Shared by all threads of the query; every `charge_*` answers `exhausted` (too much),
/// `try_again` (others use the memory) or `timeout` once a limit is passed, with a sentence for the user; `cancel` makes
/// the next charge fail. What was charged for memory is given back at the end.
class Budget {
  public:
    /// The query is canceled when `cancel_flag`, which may be null, becomes true.
    Budget(const BudgetLimits& limits, const Clock& clock, std::shared_ptr<const std::atomic<bool>> cancel_flag = {});
    ~Budget();
    Budget(const Budget&) = delete;
    Budget& operator=(const Budget&) = delete;

    /// Samples, log lines and spans share one counter and the limit `samples_max`. The error names what was read.
    [[nodiscard]] Status charge_samples(uint64_t count) { return charge_read(count, "samples"); }
    [[nodiscard]] Status charge_log_lines(uint64_t count) { return charge_read(count, "log lines"); }
    [[nodiscard]] Status charge_spans(uint64_t count) { return charge_read(count, "spans"); }
    [[nodiscard]] Status charge_series(uint64_t count);
    void release_series(uint64_t count) { series_.fetch_sub(count, std::memory_order_relaxed); }
    [[nodiscard]] Status charge_memory(uint64_t bytes);
    void release_memory(uint64_t bytes);
    /// For loops without charges: time and cancellation only.
    [[nodiscard]] Status check() const;
    /// The client went away or the server stops. Any thread.
    void cancel() { cancelled_.store(true, std::memory_order_relaxed); }
    void count_bytes_read(uint64_t bytes) { bytes_read_.fetch_add(bytes, std::memory_order_relaxed); }

    [[nodiscard]] uint64_t samples() const { return samples_.load(std::memory_order_relaxed); }
    [[nodiscard]] uint64_t series() const { return series_.load(std::memory_order_relaxed); }
    [[nodiscard]] uint64_t memory_bytes() const { return memory_bytes_.load(std::memory_order_relaxed); }
    [[nodiscard]] uint64_t bytes_read() const { return bytes_read_.load(std::memory_order_relaxed); }
    [[nodiscard]] int64_t elapsed_ms() const { return clock_.monotonic_ms() - start_ms_; }
    [[nodiscard]] const BudgetLimits& limits() const { return limits_; }

  private:
    [[nodiscard]] Status charge_read(uint64_t count, std::string_view unit);

    const BudgetLimits limits_;
    const Clock& clock_;  // outlives this
    const int64_t start_ms_;
    std::atomic<uint64_t> samples_{0};
    std::atomic<uint64_t> series_{0};
    std::atomic<uint64_t> memory_bytes_{0};
    std::atomic<uint64_t> bytes_read_{0};
    std::atomic<bool> cancelled_{false};
    const std::shared_ptr<const std::atomic<bool>> cancel_flag_;
};

}  // namespace belfry::query
