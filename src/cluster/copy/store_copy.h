#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "cluster/links/links.h"
#include "datapath/snapshot_files.h"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace belfry::cluster {

// How a node gets the stores of another: the other one makes a snapshot (in the form of a backup, with `checksums`), and
// its files are fetched by ranges. After a break, also after a new snapshot was made, the ranges that are unchanged are kept.

/// What `copy_begin` answers.
struct CopyOffer {
    std::string name;       // of the snapshot
    std::string log_start;  // LogStart: the stores hold all before it
    std::string token_key;  // signs the tokens of logins
    friend bool operator==(const CopyOffer&, const CopyOffer&) = default;
};
[[nodiscard]] std::string encode_offer(const CopyOffer& offer);
[[nodiscard]] Result<CopyOffer> decode_offer(std::string_view bytes);

/// A range of a file of an offered copy.
struct CopyRange {
    std::string copy;
    std::string file;  // relative, as `checksums` names it
    uint64_t offset = 0;
    uint64_t bytes = 0;
    bool wants_hash = false;  // instead of the bytes; earlier releases reject such a request
    friend bool operator==(const CopyRange&, const CopyRange&) = default;
};
[[nodiscard]] std::string encode_range(const CopyRange& range);
[[nodiscard]] Result<CopyRange> decode_range(std::string_view bytes);

/// Gives copies of this node's stores to others. Any thread.
class CopySource {
  public:
    struct Parts {
        FileSystem& files;      // outlives this
        Clock& clock;           // outlives this
        std::string snapshots;  // the directory with them
        /// Notes where the log goes on, keeps it from there as long as `hold` lives, and makes a snapshot.
        std::function<Result<CopyOffer>(std::shared_ptr<const void>& hold)> make;
        std::function<void(const std::string& name)> remove;
        /// Whether that node has installed its copy and caught up.
        std::function<bool(NodeId)> is_in_sync;
    };
    explicit CopySource(Parts parts) : parts_(std::move(parts)) {}
    ~CopySource();

    [[nodiscard]] Result<std::string> begin(NodeId to) { return begin(to, parts_.make); }
    /// With another function in place of `Parts::make`.
    [[nodiscard]] Result<std::string> begin(NodeId to, const decltype(Parts::make)& make);
    /// The nodes that have read a copy in the last ACTIVE_MS.
    [[nodiscard]] std::vector<NodeId> readers();
    [[nodiscard]] Result<std::string> read(std::string_view bytes);
    void end(NodeId to);
    /// Removes copies that nobody reads any more. Call it now and then.
    void clean();
    /// The log is too long to be kept for copies. False: none has kept it.
    bool release_log();

    static constexpr uint64_t RANGE_BYTES_MAX = 4UL << 20;
    static constexpr int64_t ACTIVE_MS = 10'000;
    static constexpr int64_t UNREAD_MS = 600'000;

  private:
    struct Copy {
        std::string name;
        std::shared_ptr<const void> hold;
        int64_t read_ms = 0;
    };
    const Parts parts_;
    std::mutex mutex_;               // guards copies_
    std::map<NodeId, Copy> copies_;  // one a node
    struct Fetched {
        std::shared_ptr<const void> hold;
        int64_t end_ms = 0;
    };
    std::map<NodeId, Fetched> holds_;  // the log is kept until the node has caught up, or for UNREAD_MS
};

/// Fetches a copy into a directory, which may have a part of it already.
class CopyTarget {
  public:
    using Read = std::function<Result<std::string>(const CopyRange&)>;
    struct Progress {
        uint64_t bytes = 0;
        uint64_t total_bytes = 0;
    };
    CopyTarget(FileSystem& files, std::string directory, std::function<void(const Progress&)> on_progress = nullptr)
        : files_(files), directory_(std::move(directory)), on_progress_(std::move(on_progress)) {}

    /// All files are there, with the right checksums, and synced; what does not belong to the copy is gone. `without`: files
    /// whose names begin so are left out.
    [[nodiscard]] Status fetch(const std::string& copy, const Read& read, const std::string& without = "");
    struct Options {
        std::function<bool(std::string_view file)> includes;
        /// Called before the download with the bytes that are still missing; an error ends it. May be null.
        std::function<Status(uint64_t bytes)> make_space;
    };
    [[nodiscard]] Status fetch(const std::string& copy, const Read& read, const Options& options);

  private:
    using Wanted = datapath::FileChecksum;
    [[nodiscard]] Status fetch_file(const std::string& copy, const Wanted& wanted, const Read& read);
    [[nodiscard]] Status remove_others(const std::vector<Wanted>& wanted);

    FileSystem& files_;  // outlives this
    const std::string directory_;
    const std::function<void(const Progress&)> on_progress_;
    Progress progress_;
};

/// One whole file of an offered copy.
[[nodiscard]] Result<std::string> read_copy_file(const CopyTarget::Read& read,
                                                 const std::string& copy,
                                                 const std::string& file,
                                                 uint64_t bytes_max);

}  // namespace belfry::cluster
