#include "shard/download_breaker.h"

namespace belfry::shard {
namespace {

constexpr int64_t PROBE_PAUSE_MS = 2'000;  // in which the readers that have queued up fail
constexpr int64_t PROBE_WAIT_MS = 500;     // for a bucket that has recovered
constexpr int64_t OPEN_REPORT_MS = 60'000;

}  // namespace

bool DownloadBreaker::admits(std::unique_lock<std::mutex>& lock) {
    if (probe_began_ms_)
        probe_ended_.wait_for(lock, std::chrono::milliseconds(*probe_began_ms_ + PROBE_WAIT_MS - clock_.monotonic_ms()),
                              [this] { return !probe_began_ms_; });
    return !timed_out_ms_ || (!probe_began_ms_ && clock_.monotonic_ms() - *timed_out_ms_ >= PROBE_PAUSE_MS);
}

bool DownloadBreaker::admits() {
    std::unique_lock lock(mutex_);
    return admits(lock);
}

std::optional<Status> DownloadBreaker::run(const std::function<Status()>& download) {
    std::unique_lock lock(mutex_);
    if (!admits(lock)) return std::nullopt;
    const int64_t began_ms = clock_.monotonic_ms();
    const bool is_probe = timed_out_ms_.has_value();
    if (is_probe) probe_began_ms_ = began_ms;
    lock.unlock();
    Status outcome = download();
    lock.lock();
    const int64_t ended_ms = clock_.monotonic_ms();
    timed_out_ms_.reset();
    if (!outcome.ok() && ended_ms - began_ms >= TIMEOUT_MS) timed_out_ms_ = ended_ms;
    if (is_probe) probe_began_ms_.reset();
    probe_ended_.notify_all();
    return outcome;
}

bool DownloadBreaker::is_open() const {
    const std::lock_guard lock(mutex_);
    return timed_out_ms_ && clock_.monotonic_ms() - *timed_out_ms_ < OPEN_REPORT_MS;
}

}  // namespace belfry::shard
