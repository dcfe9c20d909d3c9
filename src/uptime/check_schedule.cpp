#include "uptime/check_schedule.h"

#include "base/hash.h"

#include <algorithm>

namespace belfry::uptime {
namespace {

constexpr int64_t START_SPACING_MS = 100;
constexpr int64_t START_DELAY_MS_MAX = 60'000;

}  // namespace

CheckSchedule::CheckSchedule(const Monitor& monitor, int64_t now_ms, size_t starting_count)
    : offset_(static_cast<int64_t>(hash64(monitor.id) >> 2)) {
    const int64_t window_ms = std::min(
        {monitor.interval_ms, START_DELAY_MS_MAX, 1 + static_cast<int64_t>(starting_count) * START_SPACING_MS});
    due_ms_ = now_ms + window_ms - (now_ms + offset_) % window_ms;
}

void CheckSchedule::complete(const Monitor& monitor, CheckResult& result, int64_t now_ms) {
    failures_ = result.has_run && !result.error.empty() ? failures_ + 1 : 0;
    if (failures_ > 0 && failures_ <= monitor.retries) {
        const int64_t began_ms = now_ms - result.duration_us / 1'000;
        due_ms_ = std::max(now_ms, began_ms + std::min(monitor.retry_interval_ms, monitor.interval_ms));
    } else {
        up_ = result.has_run ? std::optional(failures_ == 0) : std::nullopt;
        due_ms_ = now_ms + monitor.interval_ms - (now_ms + offset_) % monitor.interval_ms;
    }
    result.up = up_;
}

}  // namespace belfry::uptime
