#pragma once

#include "base/event_flag.h"
#include "ingest/containers/engine.h"
#include "ingest/containers/log_stream.h"
#include "ingest/logs/line_time.h"
#include "ingest/logs/source_positions.h"
#include "ingest/receiver_stats.h"

#include <condition_variable>
#include <thread>

namespace belfry::ingest::containers {

/// Batches the lines of all containers, and commits them together with their cursors. Any thread.
class LogBuffer {
  public:
    struct Parts {
        LogWriter& sink;
        SourcePositions& positions;
        ReceiverStats& stats;
        std::string host;
    };
    /// The references outlive this.
    explicit LogBuffer(Parts parts) : parts_(std::move(parts)) {}
    ~LogBuffer() { stop(); }
    LogBuffer(const LogBuffer&) = delete;
    LogBuffer& operator=(const LogBuffer&) = delete;

    /// Takes lines in the CRI format. Blocks while the buffer is full; false after `stop`.
    bool add(const std::string& source, const Container& container, std::string_view lines, const LogCursor& cursor);
    /// Uncommitted lines are read again after the next start.
    void stop();

    static constexpr size_t BYTES_MAX = 1 << 20;
    static constexpr auto LINGER = std::chrono::milliseconds(500);  // also lets a stack trace arrive whole

  private:
    struct Entry {
        std::string name;
        std::string service;
        std::string lines;
        LogCursor cursor;
    };
    using Batch = std::map<std::string, Entry>;  // by source
    void run();
    [[nodiscard]] Result<SourcePositions::Write> prepare(const Batch& batch);
    void commit(const Batch& batch, size_t bytes);
    /// Waits before another attempt; false if there is to be none.
    [[nodiscard]] bool backs_off(const Error& error);

    const Parts parts_;
    LineClock clock_{Zone{.machine = true}};
    std::mutex mutex_;  // guards all below
    std::condition_variable changed_;
    Batch batch_;
    size_t bytes_ = 0;
    bool stopping_ = false;
    std::thread thread_;  // starts with the first line
};

}  // namespace belfry::ingest::containers
