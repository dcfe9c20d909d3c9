#pragma once

#include "base/hash.h"

#include <cstdint>
#include <mutex>
#include <unordered_map>

namespace belfry::ingest::otlp {

/// Which start times of cumulative points say when the counter began. Some SDKs send the time of their last report
/// instead, so that it moves with each point, and some take it from another clock, so that it lies behind points; for
/// queries each of them would be a restart that counts all of it once more. A start that moves, or was ahead, is left out
/// while the values only rise. Only the first minutes of a counter need a look: later starts lie before all that is known
/// of it. Any thread.
class StartTimes {
  public:
    struct Point {
        int64_t start_ms = 0;
        int64_t time_ms = 0;
        double value = 0;  // or the count of a distribution
    };
    /// The start time to store; 0 for none. Sets `is_first`, which may be null, if there is no earlier point to compare with.
    [[nodiscard]] int64_t check(const Hash128& stream, const Point& point, bool* is_first = nullptr);

    static constexpr int64_t LOOK_MS = 15 * 60'000;  // reports come more often than that
    static constexpr size_t STREAMS_MAX = 200'000;   // beyond it those that were not heard of for LOOK_MS are forgotten

  private:
    struct Stream {
        Point last;
        bool untrue = false;
    };
    struct KeyHash {
        size_t operator()(const Hash128& key) const { return key.low; }
    };
    std::mutex mutex_;  // guards streams_
    std::unordered_map<Hash128, Stream, KeyHash> streams_;
};

}  // namespace belfry::ingest::otlp
