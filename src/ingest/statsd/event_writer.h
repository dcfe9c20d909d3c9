#pragma once

#include "base/hash.h"
#include "ingest/logs/writer.h"
#include "ingest/patient_sink.h"
#include "ingest/receiver_stats.h"
#include "ingest/statsd/decode.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::statsd {

/// Stores DogStatsD events as log lines (events/logged_events.h), many in one WAL record. One thread works, and another
/// may `stop` it.
class EventWriter {
  public:
    /// Both outlive this.
    EventWriter(LogSink& sink, ReceiverStats& stats);

    void add(std::string_view line, std::string_view sender, int64_t now_ns);
    [[nodiscard]] bool has_pending() const { return !pending_.empty(); }
    /// Writes the pending events.
    void flush();
    void stop() { patience_.stop(); }

  private:
    struct Pending {
        std::string line;
        std::string sender;
        int64_t arrived_ns = 0;
    };

    LogSink& sink_;
    ReceiverStats& stats_;
    Patience patience_;
    std::vector<Pending> pending_;
    size_t pending_bytes_ = 0;
    Hash128 batch_key_;  // a random ID, and the number of the write
};

}  // namespace belfry::ingest::statsd
