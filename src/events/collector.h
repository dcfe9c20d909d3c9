#pragma once

#include "base/clock.h"
#include "events/extractor.h"

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>

namespace belfry::events {

/// Receives every record that this node's trace and log stores apply, and buffers what it finds in them. Every node keeps
/// the last minutes, so a new leader can continue where the previous one stopped. Any thread.
class Collector {
  public:
    explicit Collector(const Clock& clock) : clock_(clock) {}

    /// `shard` is empty for the node's own stores. True if the record has an exception.
    bool add(const std::string& shard, SourcePosition position, std::string_view tenant, const model::SpanBatch& spans);
    bool add(const std::string& shard, SourcePosition position, const model::LogLines& lines);
    void forget_log_examples(const std::string& shard);
    void append(Observations observations);
    /// Makes the activity so far readable, and expires old observations. Call it about once a second.
    void tick();

    struct Cursor {
        uint64_t sequence = 0;  // of the last observations that were read
        uint64_t reports = 0;   // up to there
        uint64_t dropped = 0;   // reports that left the buffer before they were read
    };
    [[nodiscard]] bool has_unread(const Cursor& cursor) const;
    /// Returns about a megabyte, and advances the cursor.
    [[nodiscard]] ObservationList read(Cursor& cursor) const;

  private:
    struct Source {
        std::mutex mutex;  // guards extractor
        Extractor extractor;
    };
    struct Buffered {
        std::shared_ptr<const Observations> observations;
        uint64_t sequence = 0;
        uint64_t reports_before = 0;
        uint64_t bytes = 0;
        int64_t added_ms = 0;  // monotonic
    };
    template <typename Extract>
    bool extract(const char* topic, const std::string& shard, SourcePosition position, const Extract& run);

    const Clock& clock_;        // outlives this
    mutable std::mutex mutex_;  // guards what follows
    std::map<std::string, Source> sources_;
    std::deque<Buffered> buffer_;
    uint64_t sequence_ = 0;
    uint64_t reports_ = 0;
    uint64_t bytes_ = 0;
};

}  // namespace belfry::events
