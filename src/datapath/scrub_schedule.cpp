#include "datapath/scrub_schedule.h"

#include <thread>

namespace belfry::datapath {
namespace {

constexpr int64_t SCRUB_POLL_MS_MAX = 10 * 60'000LL;
constexpr uint64_t SCRUB_BYTES_PER_S = 4ULL << 20;  // 337 GiB a day
constexpr uint64_t SCRUB_STEP_BYTES = 256ULL << 10;

}  // namespace

int64_t ScrubSchedule::poll_ms(int64_t interval_ms) {
    return std::min(interval_ms, SCRUB_POLL_MS_MAX);
}

bool ScrubSchedule::begin_if_due() {
    if (clock_.monotonic_ms() < next_ms_) return false;
    next_ms_ = clock_.monotonic_ms() + interval_ms_;
    return true;
}

void ScrubSchedule::throttle(uint64_t bytes) {
    if ((owed_bytes_ += bytes) < SCRUB_STEP_BYTES) return;
    const uint64_t paid_bytes = std::min(owed_bytes_, 4 * SCRUB_STEP_BYTES);
    owed_bytes_ -= paid_bytes;
    std::this_thread::sleep_for(std::chrono::microseconds(paid_bytes * 1'000'000 / SCRUB_BYTES_PER_S));
}

}  // namespace belfry::datapath
