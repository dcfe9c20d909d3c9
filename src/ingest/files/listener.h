#pragma once

#include "base/clock.h"
#include "ingest/files/find.h"
#include "ingest/files/followed_file.h"
#include "ingest/files/map.h"
#include "ingest/logs/source_positions.h"
#include "ingest/receiver_stats.h"

#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace belfry::ingest::files {

/// Follows files and writes what is added to them. Each line is stored once, also over kill -9, new names of the file and
/// files that are emptied. One thread of its own, which looks at all files four times a second.
class FileFollower {
  public:
    struct Parts {
        Clock& clock;
        LogWriter& sink;
        SourcePositions& positions;
        ReceiverStats& stats;
        std::string host;              // label of all lines
        bool journal_is_read = false;  // which has what syslog writes to its usual files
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
    static constexpr int64_t FIND_MS = 5'000;   // between two looks for new files
    static constexpr int64_t GONE_MS = 60'000;  // a file that lost its name is closed when nothing has come for so long
    static constexpr int64_t NOTE_MS = 30'000;  // how often it is noted that files are followed; less than GONE_MS
    static constexpr size_t FINGERPRINTS_MAX = 16;  // per log; rotation compresses one of its newest few files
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
    /// A file that matches a pattern but is not open, because files.files_max others are.
    struct IdleFile {
        std::optional<FilePosition> position;  // nothing: it was never read
        int64_t changed_ms = -1;               // when it was closed
        bool is_history = false;               // only its last files.history_bytes are read
    };
    /// A file that matches a pattern and has to be opened.
    struct Candidate {
        FoundFile found;
        FileLook look;
    };
    using Listing = std::map<std::string, FileLook>;  // by path
    /// Which rotated files of a log are unread.
    struct RotationScan {
        int64_t after_ms = 0;                  // those modified later
        uint64_t bytes_max = UINT64_MAX;       // the newest that fit
        bool is_live = false;                  // they were rotated while this run was tailing the log
        const FollowedFile* former = nullptr;  // had the log's name at the previous look
    };
    void remember();
    void find();
    /// Fills `listed_`. Returns the files to open, the most recently modified first.
    [[nodiscard]] std::vector<Candidate> list_files();
    /// Closes the files that have been idle the longest, until `count` more can be opened.
    void make_room(size_t count);
    /// Remembers where a file starts that the first look has no room for.
    void defer(const Candidate& candidate);
    [[nodiscard]] bool is_history(const std::string& path, const FileLook& look) const;
    void note_look();
    /// Null when it cannot be read.
    FollowedFile* open_file(const std::string& path, const Pattern& pattern, const FileLook& look);
    void begin(FollowedFile& file, const FileLook& look);
    void begin_copy(FollowedFile& file);
    /// Of idle files that were renamed or deleted.
    void open_unlisted_idle();
    void open_newly_rotated(const Listing& before, int64_t before_ms);
    void remember_fingerprint(const std::string& path, const FollowedFile& file);
    [[nodiscard]] bool is_copy_of_known(const std::string& path,
                                        const FollowedFile& file,
                                        const RotationScan& scan) const;
    void follow_copy(FollowedFile& file);
    /// Continues a file that was truncated, renamed or deleted in what log rotation made of it.
    void resume_in_copy(const FileId& id, const FilePosition& position);
    void open_renamed();
    /// Null when it is gone.
    FollowedFile* open_former(const FileId& id, const FilePosition& position);
    void open_rotated(const std::string& path, FollowedFile* later, RotationScan scan);
    /// Of a path that is followed.
    [[nodiscard]] const Pattern* pattern_of(const std::string& path) const;
    /// For the files before it, or for another one that is decompressed: each takes up to 70 MiB.
    [[nodiscard]] bool waits(FollowedFile& file);
    void tell_damage(FollowedFile& file);
    void close_gone(int64_t now_ms);
    void tell_state();
    /// False when nothing was taken.
    bool take(FollowedFile& file, int64_t now_ms, LineBuilder& to);
    void write(LineBuilder lines);
    /// Until it is done nothing is read.
    void finish_write();
    void wait(const Error& error);
    void run();

    const FilesConfig config_;
    const std::vector<Pattern> patterns_;
    const Parts parts_;
    LineClock clock_{Zone{.machine = true}};
    std::map<FileId, std::unique_ptr<FollowedFile>> files_;
    std::map<FileId, FilePosition> saved_;  // of files that are not open yet
    std::map<FileId, IdleFile> idle_;
    std::map<FileId, std::pair<std::string, FileLook>> no_texts_;  // path, and its state when it was found to be binary
    Listing listed_;                                               // at the last look
    std::set<FileId> listed_ids_;                                  // the same
    int64_t listed_ms_ = 0;
    DirectoryCache directories_;
    std::map<std::string, std::deque<FilePosition>>
        fingerprints_;                             // of recently rotated files, by the path of their log
    std::set<std::string> unreadable_;             // at the last look
    std::set<std::string> archives_;               // the same: compressed files that a pattern names
    bool is_full_ = false;                         // there are more files than files_max
    std::vector<Taken> taken_;                     // what the next write brings, or the one that is not finished
    std::optional<SourcePositions::Write> write_;  // nobody knows yet whether the log has it
    bool is_waiting_ = false;                      // the log took nothing the last time
    bool is_first_look_ = true;
    int64_t looked_ms_ = 0;  // until when an earlier run has followed files; 0: this is the first one
    int64_t noted_ms_ = 0;
    int64_t found_ms_ = 0;
    FileId unpacking_{};  // the compressed file that is read
    FileId next_{};       // which file comes first: none is kept from its turn by a busy one
    std::mutex mutex_;    // guards stopping_
    std::condition_variable wake_;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace belfry::ingest::files
