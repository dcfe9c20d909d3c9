#pragma once

#include "base/clock.h"
#include "ingest/socket_intake.h"

#include <map>
#include <string>
#include <vector>

namespace belfry::ingest::fluent {

/// Holds Docker's partial messages until the last one of their line arrives, so that they are decoded together. A message whose
/// sender waits for an acknowledgment is never held. One thread.
class PartialBuffer {
  public:
    using Chunk = SocketIntake::Chunk;
    /// `clock` outlives this.
    explicit PartialBuffer(const Clock& clock) : clock_(clock) {}

    /// Returns the messages that can be decoded now.
    [[nodiscard]] Chunk add(Chunk chunk);
    /// Gives up on lines that have waited for WAIT_MS, and on all of them at shutdown or above BYTES_MAX.
    [[nodiscard]] std::vector<Chunk> flush(bool is_closing);
    [[nodiscard]] bool empty() const { return lines_.empty(); }

    static constexpr int64_t WAIT_MS = 5'000;
    static constexpr size_t BYTES_MAX = 16 << 20;

  private:
    struct Line {
        Chunk messages;
        int64_t since_ms = 0;  // monotonic
    };
    const Clock& clock_;
    std::map<std::string, Line> lines_;  // by sender and partial_id
    size_t bytes_ = 0;
};

}  // namespace belfry::ingest::fluent
