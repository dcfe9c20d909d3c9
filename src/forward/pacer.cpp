#include "forward/pacer.h"

#include <algorithm>
#include <utility>

namespace belfry::forward {

bool Pacer::admits(int64_t time_ms) {
    if (time_ms <= admitted_until_ms_) return true;
    const SlowestProgress slowest = slowest_();
    // A forwarder that has not started is likely to have a backlog only if this one has.
    const bool has_backlog = clock_.now_ms() - time_ms > lead_ms_max_;
    const int64_t slowest_ms =
        has_backlog && !slowest.is_complete ? PROGRESS_UNKNOWN : std::min(slowest.time_ms, time_ms);
    admitted_until_ms_ = slowest_ms + lead_ms_max_;
    if (time_ms <= admitted_until_ms_) {
        awaited_ms_.reset();
        return true;
    }
    if (std::exchange(awaited_ms_, slowest_ms) != slowest_ms) waiting_since_ms_ = clock_.monotonic_ms();
    return clock_.monotonic_ms() - waiting_since_ms_ >= STALL_MS_MAX;
}

}  // namespace belfry::forward
