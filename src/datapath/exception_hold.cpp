#include "datapath/exception_hold.h"

#include <algorithm>

namespace belfry::datapath {

void ExceptionHold::begin_replay(const queue::Queue& wal, queue::Topic topic, uint64_t flushed_offset) {
    const auto id = static_cast<uint32_t>(topic);
    uint64_t low = wal.begin_offset(id);
    uint64_t high = flushed_offset;
    if (low >= high || high > wal.end_offset(id)) return;
    // The store does not need these records, so an unreadable one only shortens the replay.
    const auto time_at = [&](uint64_t offset) {
        const Result<std::vector<queue::RecordPtr>> records = wal.read(id, 0, offset, 1);
        return records.ok() && !records->empty() ? records->front()->time_ms : 0;
    };
    const int64_t since_ms = time_at(high - 1) - HOLD_MS;
    while (since_ms > 0 && low < high) {
        const uint64_t middle = low + (high - low) / 2;
        if (time_at(middle) < since_ms)
            low = middle + 1;
        else
            high = middle;
    }
    const std::lock_guard lock(mutex_);
    replay_offset_ = high;
    replay_end_ = flushed_offset;
}

void ExceptionHold::add(const queue::Record& record, bool has_exceptions) {
    constexpr int64_t STEP_MS = 1'000;  // one entry holds the records of this period
    const std::lock_guard lock(mutex_);
    replay_offset_ = record.next_offset();
    if (!has_exceptions) return;
    const int64_t until_ms = clock_.monotonic_ms() + HOLD_MS;
    if (held_.empty() || held_.back().until_ms < until_ms) held_.push_back({record.offset, until_ms + STEP_MS});
}

void ExceptionHold::release() {
    const std::lock_guard lock(mutex_);
    held_.clear();
}

uint64_t ExceptionHold::needed_offset() const {
    const std::lock_guard lock(mutex_);
    while (!held_.empty() && held_.front().until_ms <= clock_.monotonic_ms())
        held_.pop_front();
    return std::min(replay_offset_ < replay_end_ ? replay_offset_ : UINT64_MAX,
                    held_.empty() ? UINT64_MAX : held_.front().offset);
}

}  // namespace belfry::datapath
