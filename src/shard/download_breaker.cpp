#include "shard/download_breaker.h"

namespace belfry::shard {
namespace {

constexpr int64_t PROBE_PAUSE_MS = 2'000;  // in which the readers that have queued up fail
constexpr int64_t PROBE_WAIT_MS = 500;     // for a bucket that has recovered
constexpr int64_t FAILING_MS = 60'000;

}  // namespace

bool DownloadBreaker::admits(const Circuit& circuit, std::unique_lock<std::mutex>& lock) {
    if (circuit.probe_began_ms)
        probe_ended_.wait_for(
            lock, std::chrono::milliseconds(*circuit.probe_began_ms + PROBE_WAIT_MS - clock_.monotonic_ms()),
            [&] { return !circuit.probe_began_ms; });
    return !circuit.timed_out_ms ||
           (!circuit.probe_began_ms && clock_.monotonic_ms() - *circuit.timed_out_ms >= PROBE_PAUSE_MS);
}

bool DownloadBreaker::admits(uint32_t shard) {
    std::unique_lock lock(mutex_);
    return admits(circuit_of(shard), lock);
}

std::optional<Status> DownloadBreaker::run(uint32_t shard, const std::function<Status()>& download) {
    std::unique_lock lock(mutex_);
    Circuit& circuit = circuit_of(shard);
    if (!admits(circuit, lock)) return std::nullopt;
    const int64_t began_ms = clock_.monotonic_ms();
    const bool is_probe = circuit.timed_out_ms.has_value();
    if (is_probe) circuit.probe_began_ms = began_ms;
    lock.unlock();
    Status outcome = download();
    lock.lock();
    if (const int64_t ended_ms = clock_.monotonic_ms(); !outcome.ok() && ended_ms - began_ms >= TIMEOUT_MS) {
        circuit.timed_out_ms = failing_.timed_out_ms = timed_out_ms_[shard] = ended_ms;
    } else {
        circuit.timed_out_ms.reset();
        healthy_.timed_out_ms.reset();
        timed_out_ms_.erase(shard);
    }
    if (is_probe) circuit.probe_began_ms.reset();
    probe_ended_.notify_all();
    return outcome;
}

bool DownloadBreaker::is_failing(uint32_t shard) const {
    const auto found = timed_out_ms_.find(shard);
    return found != timed_out_ms_.end() && clock_.monotonic_ms() - found->second < FAILING_MS;
}

bool DownloadBreaker::has_timed_out(uint32_t shard) const {
    const std::lock_guard lock(mutex_);
    return is_failing(shard);
}

}  // namespace belfry::shard
