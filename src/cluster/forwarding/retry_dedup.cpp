#include "cluster/forwarding/retry_dedup.h"

#include "base/log.h"

namespace belfry::cluster {
namespace {

constexpr uint64_t FIRST_STEP = 16;  // records
constexpr uint64_t READ_BYTES = 4 << 20;

}  // namespace

std::optional<uint64_t> RetryDedup::take(const Hash128& key, uint64_t term) {
    const std::lock_guard lock(mutex_);
    if (term != term_) {
        offsets_.clear();
        read_end(queue::Topic::logs);
        read_end(queue::Topic::spans);
        term_ = term;
        until_ms_ = clock_.monotonic_ms() + KEEP_MS;
    }
    if (offsets_.empty()) return std::nullopt;
    if (clock_.monotonic_ms() >= until_ms_) {
        offsets_.clear();
        return std::nullopt;
    }
    const auto found = offsets_.find(key);
    if (found == offsets_.end()) return std::nullopt;
    const uint64_t offset = found->second;
    offsets_.erase(found);
    return offset;
}

/// In steps backwards, each of which is read forwards.
void RetryDedup::read_end(queue::Topic topic) {
    const auto number = static_cast<uint32_t>(topic);
    const uint64_t begin = queue_.begin_offset(number);
    uint64_t end = queue_.end_offset(number);
    uint64_t bytes = 0;
    int64_t newest_ms = 0;
    int64_t oldest_ms = INT64_MAX;
    for (uint64_t step = FIRST_STEP; end > begin && bytes < LOOK_BACK_BYTES && newest_ms - oldest_ms < LOOK_BACK_MS;
         step *= 2) {
        const uint64_t from = end - std::min(step, end - begin);
        for (uint64_t at = from; at < end;) {
            const auto records = queue_.read(number, 0, at, READ_BYTES);
            if (!records.ok())
                log_warn("cluster", "resent log lines and spans may be stored twice",
                         {{"error", records.error().message}});
            if (!records.ok() || records->empty()) return;
            for (const queue::RecordPtr& record : *records) {
                if (record->offset >= end) break;
                offsets_.emplace(hash128(record->payload), record->offset);
                bytes += record->payload.size();
                newest_ms = std::max(newest_ms, record->time_ms);
                oldest_ms = std::min(oldest_ms, record->time_ms);
            }
            at = records->back()->next_offset();
        }
        end = from;
    }
}

}  // namespace belfry::cluster
