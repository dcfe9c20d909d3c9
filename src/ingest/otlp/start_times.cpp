#include "ingest/otlp/start_times.h"

namespace belfry::ingest::otlp {

int64_t StartTimes::check(const Hash128& stream, const Point& point, bool* is_first) {
    if (point.start_ms == 0 || point.time_ms - point.start_ms > LOOK_MS) return point.start_ms;
    const bool ahead = point.start_ms > point.time_ms;
    const std::lock_guard lock(mutex_);
    if (streams_.size() >= STREAMS_MAX && !streams_.contains(stream)) {
        std::erase_if(streams_, [&](const auto& s) { return s.second.last.time_ms < point.time_ms - LOOK_MS; });
        if (streams_.size() >= STREAMS_MAX) streams_.clear();  // then the next points are first ones again
    }
    const auto [at, is_new] = streams_.try_emplace(stream, Stream{point, ahead});
    if (is_new && is_first != nullptr) *is_first = true;
    Stream& s = at->second;
    if (!is_new && point.time_ms > s.last.time_ms) {
        const bool rises = point.value >= s.last.value;
        const bool moves = point.start_ms != s.last.start_ms;
        s.untrue = ahead || (rises && (moves || s.untrue));
        s.last = point;
    }
    return s.untrue ? 0 : point.start_ms;
}

}  // namespace belfry::ingest::otlp
