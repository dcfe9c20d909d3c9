#include "shard/ingestion_gap.h"

#include "base/checksummed_file.h"
#include "base/log.h"
#include "base/number.h"

#include <algorithm>

namespace belfry::shard {

IngestionGap::IngestionGap(FileSystem& files, const Clock& clock, std::string path)
    : files_(files), clock_(clock), path_(std::move(path)) {
    constexpr uint64_t FILE_BYTES_MAX = 64;
    const Result<std::string> text = read_checksummed_file(files_, path_, FILE_BYTES_MAX, TextFormat::text);
    const int64_t end_ms = text.ok() ? parse_int(*text).value_or(0) : 0;
    if (end_ms > 0) until_ms_ = clock_.monotonic_ms() + std::min(end_ms - clock_.now_ms(), RECOVERY_MS_MAX);
}

void IngestionGap::update(bool is_blocked) {
    constexpr int64_t SAVE_AHEAD_MS = 10'000;
    if (!is_blocked) return blocked_since_ms_.reset();
    const int64_t now_ms = clock_.monotonic_ms();
    blocked_since_ms_ = blocked_since_ms_.value_or(now_ms);
    const int64_t outage_ms = now_ms - *blocked_since_ms_;
    if (outage_ms < OUTAGE_MS_MIN) return;
    until_ms_ = std::max(until_ms_.load(), now_ms + std::min(2 * outage_ms, RECOVERY_MS_MAX));
    if (until_ms_ <= saved_until_ms_) return;
    saved_until_ms_ = until_ms_ + SAVE_AHEAD_MS;
    const Status saved = write_checksummed_file(
        files_, path_, std::to_string(clock_.now_ms() + saved_until_ms_ - now_ms), TextFormat::text);
    if (!saved.ok())
        log_warn("shard", "cannot record the ingestion outage; alarms may flap after a restart",
                 {{"error", saved.error().message}});
}

}  // namespace belfry::shard
