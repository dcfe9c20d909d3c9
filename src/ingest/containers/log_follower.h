#pragma once

#include "ingest/containers/log_buffer.h"
#include "ingest/files/find.h"
#include "ingest/machine/sources.h"

#include <atomic>

namespace belfry::ingest::containers {

/// Follows the logs of one engine's containers. One thread waits for containers to start, and one per running container waits
/// for its lines, so quiet containers cause no wake-ups. Each line is stored once, also across kill -9.
class LogFollower {
  public:
    struct Options {
        machine::ContainerSocket socket;
        int64_t history_ms = 0;
        bool journal_is_read = false;
        std::vector<files::Pattern> tailed_files;
        std::vector<std::string> file_roots;  // where the engine's log files may be mounted
    };
    LogFollower(Options options, const LogBuffer::Parts& parts);
    ~LogFollower() { stop(); }
    LogFollower(const LogFollower&) = delete;
    LogFollower& operator=(const LogFollower&) = delete;

    /// Does nothing while a default socket is missing, so call it again from time to time.
    void start();
    void stop();
    /// Why some container's log is not being read; empty if all are. Any thread.
    [[nodiscard]] std::string problem() const;

    static constexpr size_t STREAMS_MAX = 500;
    static constexpr int64_t RESYNC_MS = 60'000;

  private:
    /// While `is_active`, the other fields belong to the thread.
    struct Stream {
        std::thread thread;
        std::atomic<bool> is_active{false};
        LogCursor cursor;
        std::optional<int64_t> drained_ms;  // the container's finish time when its log was last read to the end
    };
    void watch();
    [[nodiscard]] Status synchronize(EngineClient& engine);
    void forget_removed(const std::vector<Container>& containers);
    [[nodiscard]] bool is_collected(const Container& container) const;
    void follow(Container container, Stream& stream);
    [[nodiscard]] Status read_log(EngineClient& engine, const Container& container, Stream& stream);
    void set_problem(const std::string& id, const std::string& text);

    const Options options_;
    const std::string source_prefix_;
    SourcePositions& positions_;  // outlives this, like the next
    ReceiverStats& stats_;
    LogBuffer buffer_;
    const EventFlag stopping_;
    int64_t oldest_s_ = 0;                         // where a container without a cursor starts
    std::map<std::string, Stream> streams_;        // by container ID
    mutable std::mutex mutex_;                     // guards problems_
    std::map<std::string, std::string> problems_;  // by container ID
    std::thread thread_;
};

}  // namespace belfry::ingest::containers
