#pragma once

#include "base/clock.h"
#include "base/event_flag.h"
#include "ingest/files/file_tracker.h"
#include "ingest/files/map.h"
#include "ingest/kubernetes/pod_index.h"
#include "ingest/logs/source_positions.h"
#include "ingest/receiver_stats.h"

#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace belfry::ingest::files {

/// Follows files and writes what is added to them. Each line is stored once, also over kill -9, new names of the file and
/// files that are emptied. One thread of its own, which reads the files when they change, at most four times a second.
class FileFollower {
  public:
    struct Parts {
        Clock& clock;
        LogWriter& sink;
        SourcePositions& positions;
        ReceiverStats& stats;
        std::string host;              // label of all lines
        bool journal_is_read = false;  // which has what syslog writes to its usual files
        kubernetes::PodSource pods;
    };
    /// All parts outlive this. `invalid` for a wrong pattern.
    [[nodiscard]] static Result<std::unique_ptr<FileFollower>> open(const FilesConfig& config, const Parts& parts);
    ~FileFollower();  // like stop()
    FileFollower(const FileFollower&) = delete;
    FileFollower& operator=(const FileFollower&) = delete;

    void start();
    void stop();
    /// What the thread does again and again: writes what is new. True when there is more at once. Tests call it themselves.
    bool work();

    static constexpr int64_t PAUSE_MS = 250;
    static constexpr size_t WRITE_BYTES_MAX = 2 << 20;

  private:
    FileFollower(const FilesConfig& config, std::vector<Pattern> patterns, const Parts& parts);
    struct Taken {
        FollowedFile* file = nullptr;
        FilePosition to;
        uint64_t bytes = 0;
        uint64_t lines = 0;
        int64_t last_time_ns = 0;
    };
    /// For the files before it, or for another one that is decompressed: each takes up to 70 MiB.
    [[nodiscard]] bool waits(FollowedFile& file);
    /// The configured service; otherwise that of the file's workload, container or path.
    [[nodiscard]] std::string service_name(const FollowedFile& file) const;
    /// False when nothing was taken. `successor` may be null; see `RotationLinks`.
    bool take(FollowedFile& file, FollowedFile* successor, int64_t now_ms, LineBuilder& to);
    /// Completes the record in `tail` by taking the start of `successor`. Empty if it is still incomplete.
    [[nodiscard]] std::string complete_record(std::string_view tail, FollowedFile& successor, int64_t now_ms);
    void write(LineBuilder lines);
    /// Until it is done nothing is read.
    void finish_write();
    void wait(const Error& error);
    void run();

    const Parts parts_;
    const bool has_patterns_;
    FileTracker tracker_;
    LineClock clock_{Zone{.machine = true}};
    std::vector<Taken> taken_;                     // what the next write brings, or the one that is not finished
    std::optional<SourcePositions::Write> write_;  // nobody knows yet whether the log has it
    bool is_waiting_ = false;                      // the log took nothing the last time
    std::optional<int64_t> scanned_ms_;            // monotonic
    FileId unpacking_{};                           // the compressed file that is read
    FileId next_{};                                // which file comes first: none is kept from its turn by a busy one
    EventFlag stopping_;
    std::thread thread_;
};

}  // namespace belfry::ingest::files
