#pragma once

#include "shard/ingestion_gap.h"

#include <algorithm>
#include <cstdint>

namespace belfry::shard {

/// Whether writes to Kafka keep failing. Metadata requests and small writes can still succeed then, as on a path with a wrong MTU.
/// Times are monotonic. One thread at a time.
class WriteFailures {
  public:
    enum class Cause : uint8_t { none, timeout, other };

    [[nodiscard]] bool are_ongoing(int64_t now_ms) const { return cause(now_ms) != Cause::none; }
    [[nodiscard]] Cause cause(int64_t now_ms) const {
        return of_probe_ == Cause::none && (awaits_probe_ || (is_recurring_ && now_ms < until_ms_)) ? of_write_
                                                                                                    : of_probe_;
    }

    void on_start(uint64_t bytes, int64_t now_ms) {
        if (now_ms < until_ms_ && is_comparable(bytes)) until_ms_ = now_ms + WINDOW_MS;
    }
    void on_failure(Cause failure, uint64_t bytes, int64_t now_ms) {
        is_recurring_ = now_ms < until_ms_ && (is_recurring_ || !awaits_probe_);
        failed_bytes_ = now_ms < until_ms_ ? std::max(failed_bytes_, bytes) : bytes;
        until_ms_ = now_ms + WINDOW_MS;
        of_write_ = failure;
        awaits_probe_ = true;
    }
    /// A failure counts until a probe succeeds, also if the senders have paused or moved to another node.
    void on_probe(Cause failure) {
        of_probe_ = failure;
        awaits_probe_ = false;
    }
    void on_success(uint64_t bytes) {
        if (!is_comparable(bytes)) return;
        until_ms_ = INT64_MIN;
        awaits_probe_ = false;
    }

  private:
    /// Longer than a write's timeout, and shorter than an outage.
    static constexpr int64_t WINDOW_MS = IngestionGap::OUTAGE_MS_MIN - 1'000;
    static constexpr uint64_t LARGE_BYTES = 64 << 10;

    [[nodiscard]] bool is_comparable(uint64_t bytes) const { return bytes >= std::min(failed_bytes_ / 2, LARGE_BYTES); }

    int64_t until_ms_ = INT64_MIN;
    uint64_t failed_bytes_ = 0;  // of the largest one
    Cause of_write_ = Cause::none;
    Cause of_probe_ = Cause::none;
    bool awaits_probe_ = false;
    bool is_recurring_ = false;  // writes have failed before and after a probe, which may be too small to fail
};

}  // namespace belfry::shard
