#pragma once

#include "base/file.h"
#include "ingest/logs/source_marks.h"
#include "ingest/logs/writer.h"
#include "queue/queue.h"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::ingest {

/// How far the sources are read that Belfry reads itself: files, the journal. Each record of lines says where its source
/// goes on, so both are durable at once, and a line is stored once, also over a kill -9. The file here spares a start from
/// reading the whole log. Any thread.
///
///     {"id": "9f3c...", "offset": 1234, "sources": {"file 2049:77": "..."}}      positions as of that offset of topic `logs`
class SourcePositions {
  public:
    /// Before `Queue::start_retention`. Both outlive this. `marks`: what a cluster knows of this node, when the log does not
    /// reach back to where the file ends.
    [[nodiscard]] static Result<std::unique_ptr<SourcePositions>> open(queue::Queue& queue,
                                                                       FileSystem& files,
                                                                       std::string path,
                                                                       const SourceMarks* marks = nullptr);

    /// Takes what others have committed of this machine's records since then. Before the first `write`.
    [[nodiscard]] Status catch_up() { return replay(queue_.end_offset(static_cast<uint32_t>(queue::Topic::logs))); }

    using Position = SourcePosition;
    /// Of all sources that begin so.
    [[nodiscard]] std::vector<Position> find(std::string_view prefix) const;
    /// Lines on their way into the log, and where their sources go on behind them.
    struct Write {
        LineRecord lines;
        std::vector<Position> moved;
        uint64_t from = 0;  // their record does not stand before this offset
    };
    /// After an error nothing was written.
    [[nodiscard]] Result<Write> begin(const LogWriter& sink, LineBuilder lines, std::vector<Position> moved);
    /// After an error that may pass nobody knows whether the log has the lines: the same write is to be finished again before
    /// anything else is read from its sources. What a stop leaves unfinished the next start finds in the log, or reads again.
    [[nodiscard]] Result<LineOutcome> finish(LogWriter& sink, const Write& write);
    /// Without lines.
    void set(const std::vector<Position>& moved);
    /// The same for changes that a crash may lose. They wait for the next checkpoint.
    void set_lazily(const std::vector<Position>& moved);

    /// Saves the file when it is time; about once a second.
    void keep_up();
    [[nodiscard]] Status save();

    static constexpr int64_t SAVE_EVERY = 5;  // calls of keep_up
    /// Positions that the WAL has too are saved after so many calls, or when its size has changed by so many bytes.
    static constexpr int64_t CHECKPOINT_EVERY = 900;
    static constexpr uint64_t CHECKPOINT_BYTES = 1 << 20;
    static constexpr uint64_t FILE_BYTES_MAX = 64 << 20;

  private:
    SourcePositions(queue::Queue& queue, FileSystem& files, std::string path)
        : queue_(queue), files_(files), path_(std::move(path)) {}
    [[nodiscard]] Status load(uint64_t& offset);
    [[nodiscard]] Status replay(uint64_t end);
    [[nodiscard]] bool can_postpone_save() const;
    void move(const std::vector<Position>& moved);
    [[nodiscard]] uint64_t settled_offset(uint64_t end) const;

    queue::Queue& queue_;
    FileSystem& files_;
    const std::string path_;
    std::string id_;  // of this file: marks of others are none of ours
    std::unique_ptr<queue::Consumer> consumer_;
    std::mutex save_mutex_;     // one save at a time, so that an older state never replaces a newer one
    mutable std::mutex mutex_;  // guards what follows
    std::map<std::string, std::string, std::less<>> positions_;
    std::multiset<uint64_t> writing_;  // `from` of all writes that are not finished
    bool changed_ = false;             // since the file was written
    bool is_urgent_ = false;           // a change is in neither the file nor the WAL
    bool is_replicated_ = false;       // `SourceMarks` relies on frequent saves
    uint64_t saved_wal_bytes_ = 0;     // the WAL's size at the last save
    int64_t calls_ = 0;
};

}  // namespace belfry::ingest
