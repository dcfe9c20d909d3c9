#pragma once

#include "base/clock.h"
#include "ingest/files/disk_scan.h"
#include "ingest/logs/source_positions.h"
#include "ingest/receiver_stats.h"

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace belfry::ingest::files {

/// Knows how far each file of each log was read, and decides which files are open. One thread.
///
/// Every scan reconciles the positions with the disk, the same way at startup as while running. A position belongs to an inode
/// as long as the content matches. Otherwise it is an orphan, which the file that now has that content adopts: a compressed
/// file, logrotate's copy, rsync's replacement. Nothing depends on a file being open, so closing one never loses lines.
class FileTracker {
  public:
    struct Parts {
        const Clock& clock;
        SourcePositions& positions;
        ReceiverStats& stats;
        bool journal_is_read = false;
    };
    using OpenFiles = std::map<FileId, std::unique_ptr<FollowedFile>>;

    /// The parts outlive this.
    FileTracker(FilesConfig config, std::vector<Pattern> patterns, const Parts& parts)
        : config_(std::move(config)), patterns_(std::move(patterns)), parts_(parts) {}

    /// Finds new, changed and rotated files. Rotated files that were last modified before `retained_from_ms` are skipped.
    void scan(int64_t retained_from_ms);
    /// Opens files with unread lines, and closes others to make room.
    void open_waiting();
    [[nodiscard]] const OpenFiles& open_files() const { return open_; }
    [[nodiscard]] bool has_waiting() const { return !waiting_.empty(); }

    /// False if the file's unread lines were written within the retention period, whatever their timestamps say.
    [[nodiscard]] bool has_history(const FollowedFile& file) const { return tracked_.at(file.id()).has_history; }

    /// After reading an open file: handles truncation and corruption.
    void check(FollowedFile& file);
    /// The lines before `to` are stored.
    void advance(FollowedFile& file, const FilePosition& to);

    /// Position changes that may not be durable yet. They must be written together with the next lines.
    [[nodiscard]] std::vector<SourcePosition> unsaved() const { return {unsaved_.begin(), unsaved_.end()}; }
    void mark_saved() { unsaved_.clear(); }
    /// Records the watermark, which `scan` does only now and then.
    void record_watermark();

    static constexpr int64_t SCAN_MS = 5'000;
    static constexpr int64_t GONE_MS = 60'000;     // a rotated or deleted file is closed after being idle for this long
    static constexpr int64_t ORPHAN_MS = 600'000;  // how long a position waits for a copy of its file
    static constexpr int64_t WATERMARK_LAG_MS = 30'000;  // allows for file systems whose clock is behind
    static constexpr int64_t FORGET_MS = 86'400'000;  // compressed files this far below the watermark are not tracked
    static constexpr size_t UNSAVED_MAX = 1'000;      // more changes go to the checkpoint file instead of a WAL record

  private:
    struct Tracked {
        FilePosition position;                    // as recorded
        std::string location;                     // where the file was last seen
        std::string target;                       // its real path, if a symbolic link led to it; as recorded
        const Pattern* pattern = nullptr;         // null until it was seen
        std::optional<FileLook> read_look;        // its state when it was closed with nothing left to read
        int64_t changed_ms = 0;                   // after a restart, an upper bound until it was seen
        std::optional<int64_t> missing_since_ms;  // monotonic
        int64_t opened_ms = 0;                    // monotonic
        std::optional<FileId> after;              // has the log's earlier lines
        bool is_listed = false;                   // its path matches a pattern
        bool is_waiting = false;
        bool has_history = false;  // its unread lines may predate tailing or the retention period
        bool is_damaged = false;
        bool was_offered = false;  // as an orphan, to all rotated files of its log
    };
    class Reconciler;

    void load();
    void record(const FileId& id, const FilePosition& position);
    void record(const std::string& source, const std::string& position);
    /// Recorded, so that history that is unread at a restart is not mistaken for new lines.
    void set_history(const FileId& id, bool has_history);
    /// Recorded, so that the rest of a file is read if a link to it is repointed while Belfry is stopped.
    void set_target(const FileId& id, const std::string& target);
    void set_line_hashes(const FileId& id, const std::string& hashes);
    void forget(const FileId& id);
    /// Keeps the position of a file whose inode now has other content.
    void add_orphan(const FilePosition& position, int64_t changed_ms);
    /// Records the state of a file that is about to be closed.
    void note_closed(FollowedFile& file);
    void close(const FileId& id);
    void close_finished();
    void make_room(size_t count);
    void open(const FileId& id);
    void open_idle();
    void report_state();

    const FilesConfig config_;
    const std::vector<Pattern> patterns_;
    const Parts parts_;
    std::map<FileId, Tracked> tracked_;
    OpenFiles open_;
    std::deque<FileId> waiting_;  // closed files with unread lines
    std::map<std::string, std::string> unsaved_;
    /// An untracked rotated file that was last modified before this is not read: it was read and forgotten, or predates
    /// tailing. 0 before the first scan of the first run.
    int64_t watermark_ms_ = 0;
    int64_t proposed_watermark_ms_ = 0;  // by the last scan
    int64_t recorded_watermark_ms_ = 0;
    bool is_first_scan_ = true;
    bool has_scanned_ = false;  // since the last `open_waiting`
    // As of the last scan.
    std::map<FileId, std::pair<std::string, FileLook>> binary_;
    std::set<std::string> unreadable_;
    std::set<std::string> archives_;
};

/// One scan: brings the tracker up to date with the disk.
class FileTracker::Reconciler {
  public:
    Reconciler(FileTracker& tracker, int64_t retained_from_ms);
    /// Returns the new watermark.
    [[nodiscard]] int64_t run();

  private:
    using File = DiskScan::File;
    struct LogState {
        std::vector<FileId> orphans;
        std::vector<FileId> unlinked;  // open files that are no longer on disk
        std::string schemes;           // ambiguous naming schemes that this log was seen to rotate to
        uint64_t history_bytes = 0;    // used, in the first run
        bool has_archived_file = false;
        bool has_new_orphan = false;
    };
    void report_archives();
    void find_moved();
    void verify(const File& seen);
    void detach_short_positions();
    void collect_missing();
    /// The offset of the furthest of these positions that the file resumes, or `floor` if that is greater.
    [[nodiscard]] uint64_t furthest_match(const File& seen, const std::vector<FileId>& ids, uint64_t floor);
    void detach_reused_inodes(std::vector<const File*>& untracked);
    void defer_concurrent_copies(std::vector<const File*>& untracked);
    void add_origins_by_content(File& seen);
    /// Notes that `log` rotates to names like this file's. False if the name does not lead to the log.
    bool confirm_scheme(const File& seen, const std::string& log);
    void confirm_scheme_by_unlinked(const File& seen);
    void confirm_scheme_by_header(const File& seen);
    [[nodiscard]] bool is_backup_copy(const File& seen, const FollowedFile& file, const std::string& log);
    void skip_copied_lines(FollowedFile& file, const std::string& log) const;
    [[nodiscard]] bool belongs_to_other_log(const File& seen, const FilePosition& position) const;
    /// Updates where a tracked file is, and which log it belongs to.
    void locate(const File& seen, Tracked& tracked, FilePosition& position);
    void track(const File& seen, FollowedFile& file, const std::string& log);
    [[nodiscard]] bool adopt(const File& seen, bool is_exact);
    [[nodiscard]] bool adopt(const File& seen, FollowedFile& file, const std::string& log, bool is_exact);
    [[nodiscard]] bool is_pending_copy(const File& seen, FollowedFile& file);
    void add_new(const File& seen);
    void enqueue_unread();
    /// Null if it is binary or cannot be opened.
    [[nodiscard]] std::unique_ptr<FollowedFile> open(const File& seen, const std::string& log);
    [[nodiscard]] bool is_old(const File& seen) const;
    [[nodiscard]] bool predates_tailing(const File& seen, const std::string& log) const;
    [[nodiscard]] bool has_history(const File& seen, const std::string& log) const;
    [[nodiscard]] bool is_forgettable(const File& seen) const;
    /// The file's fate is undecided, so it must not fall below the watermark.
    void hold_watermark(const File& seen);

    FileTracker& tracker_;
    const int64_t retained_from_ms_;
    const int64_t now_ms_;
    const int64_t monotonic_ms_;
    int64_t watermark_ms_;  // the new one
    std::set<std::string> former_logs_;
    DiskScan disk_;
    std::map<FileId, std::pair<std::string, FileLook>> was_binary_;
    std::set<std::string> was_unreadable_;
    std::map<std::string, LogState> logs_;
    std::set<const File*> with_candidates_;  // untracked files that start like an orphan
    std::vector<FileId> unread_;
};

}  // namespace belfry::ingest::files
