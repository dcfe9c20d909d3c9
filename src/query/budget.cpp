#include "query/budget.h"

#include "base/memory_ceiling.h"
#include "base/request_budget.h"

namespace belfry::query {

constexpr std::string_view POOL_EXHAUSTED = "concurrent queries reached their shared memory limit";
constexpr std::string_view NEAR_CEILING = "the server is near its memory limit";

void MemoryPool::trim_if_due() {
    constexpr uint64_t SHARE = 8;
    uint64_t bytes = untrimmed_bytes_.load(std::memory_order_relaxed);
    if (trim_ && bytes >= bytes_max_ / SHARE && untrimmed_bytes_.compare_exchange_strong(bytes, 0)) trim_();
}

bool MemoryPool::take_or_reclaim(uint64_t bytes) {
    if (take(bytes)) return true;
    if (!reclaim_) return false;
    reclaim_();
    return take(bytes);
}

uint64_t BudgetLimits::usable_memory_bytes() const {
    return std::min(memory_bytes_max == 0 ? UINT64_MAX : memory_bytes_max,
                    all_memory ? all_memory->bytes_max() : UINT64_MAX);
}

BudgetLimits background_limits(BudgetLimits limits) {
    if (limits.all_memory) limits.all_memory = limits.all_memory->with_size(limits.all_memory->bytes_max() / 4);
    limits.is_background = true;
    return limits;
}

bool is_pool_exhausted(const Error& error) {
    return error.code == Code::try_again && (error.message.find(POOL_EXHAUSTED) != std::string::npos ||
                                             error.message.find(NEAR_CEILING) != std::string::npos);
}

Budget::Budget(const BudgetLimits& limits, const Clock& clock, std::shared_ptr<const std::atomic<bool>> cancel_flag)
    : limits_(limits), clock_(clock), start_ms_(clock.monotonic_ms()), cancel_flag_(std::move(cancel_flag)) {
    stop_request_meter();
    if (limits_.all_memory) limits_.all_memory->trim_if_due();
}

Status Budget::charge_read(uint64_t count, std::string_view unit) {
    const uint64_t used = samples_.fetch_add(count, std::memory_order_relaxed) + count;
    if (limits_.samples_max != 0 && used > limits_.samples_max) {
        return make_error(Code::exhausted, "the query reads more than {} {}. Use a shorter time range or add a filter",
                          limits_.samples_max, unit);
    }
    return check();
}

Status Budget::charge_series(uint64_t count) {
    const uint64_t used = series_.fetch_add(count, std::memory_order_relaxed) + count;
    if (limits_.series_max != 0 && used > limits_.series_max) {
        return make_error(Code::exhausted, "the query selects more than {} series. Add a filter", limits_.series_max);
    }
    return check();
}

Budget::~Budget() {
    release_memory(memory_bytes_.load(std::memory_order_relaxed));
}

Status Budget::charge_memory(uint64_t bytes) {
    const uint64_t held = memory_bytes_.load(std::memory_order_relaxed);
    MemoryPool* const all = limits_.all_memory.get();
    const uint64_t bytes_max = limits_.usable_memory_bytes();
    if (bytes > bytes_max || held > bytes_max - bytes) {
        const bool own_limit = bytes_max == limits_.memory_bytes_max;
        return make_error(Code::exhausted,
                          "the query needs too much memory: more than {} MiB ({}). Use a shorter time range or a "
                          "longer step, or add a filter",
                          bytes_max >> 20, own_limit ? "query.memory_bytes_max" : "query.all_memory_bytes_max");
    }
    if (limits_.admit_memory) TRY(limits_.admit_memory(*this, held + bytes));
    // Alarms and small queries keep running at the ceiling, and a configured pool replaces it.
    constexpr uint64_t SMALL_BYTES = 1 << 20;
    constexpr uint64_t MARGIN = 2;  // charges are estimates, and other queries allocate meanwhile
    if (all != nullptr && limits_.all_memory_bytes_max == 0 && !limits_.is_background && held + bytes > SMALL_BYTES &&
        !has_memory_for(MARGIN * bytes))
        return make_error(Code::try_again, "{}. Retry shortly, or narrow the query", NEAR_CEILING);
    if (all != nullptr && !all->take_or_reclaim(bytes)) {
        return make_error(Code::try_again, "{} of {} MiB (query.all_memory_bytes_max). Retry shortly", POOL_EXHAUSTED,
                          all->bytes_max() >> 20);
    }
    memory_bytes_.fetch_add(bytes, std::memory_order_relaxed);
    return check();
}

void Budget::release_memory(uint64_t bytes) {
    memory_bytes_.fetch_sub(bytes, std::memory_order_relaxed);
    if (limits_.all_memory) limits_.all_memory->give_back(bytes);
}

Status Budget::check() const {
    const bool left = cancel_flag_ && cancel_flag_->load(std::memory_order_relaxed);
    if (left || cancelled_.load(std::memory_order_relaxed))
        return make_error(Code::unavailable, "the query was canceled");
    if (limits_.wall_ms_max != 0 && elapsed_ms() > limits_.wall_ms_max) {
        return make_error(Code::timeout, "the query took longer than {} ms", limits_.wall_ms_max);
    }
    return {};
}

}  // namespace belfry::query
