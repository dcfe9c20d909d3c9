#pragma once

#include "base/counter.h"
#include "base/file.h"
#include "base/result.h"
#include "store/shelf/store.h"

#include <atomic>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

/// The directory of a store: write-once files, the manifest that names them, and `quarantine/` with damaged ones. `path` and
/// `quarantined_files`: any thread; the others one at a time.
class Folder {
  public:
    struct Options {
        std::string directory;   // created when missing
        std::string holds;       // what errors call its content: "samples"
        CrashPoint crash_point;  // may be empty
    };
    static constexpr std::string_view QUARANTINE = "quarantine";

    /// `quarantined`: the metric of `quarantined_files`; outlives this.
    Folder(FileSystem& files, Gauge& quarantined, Options options)
        : files_(files), quarantined_gauge_(quarantined), options_(std::move(options)) {}

    [[nodiscard]] std::string path(std::string_view name) const {
        return fmt::format("{}/{}", options_.directory, name);
    }
    [[nodiscard]] const std::string& directory() const { return options_.directory; }
    void crash_point(std::string_view moment) const {
        if (options_.crash_point) options_.crash_point(moment);
    }

    /// Finished files of the store, whether the manifest names them or not.
    [[nodiscard]] Result<std::vector<std::string>> store_files() const;
    [[nodiscard]] bool has_manifest() const { return files_.exists(path(Manifest::NAME)); }
    /// Nothing in a new directory. Refuses when there are files and no manifest: a store writes one before its first file, so
    /// it was lost.
    [[nodiscard]] Result<std::optional<std::string>> read_manifest() const;
    /// Durable when it returns; after a crash either the old one or this.
    [[nodiscard]] Status write_manifest(std::string_view bytes) const;

    /// `damaged` if the file is not the one that the manifest describes, such as another node's file of the same name.
    [[nodiscard]] Status check_size(const FileEntry& entry) const;
    /// Removes what was being written when the process ended, or was waiting to be removed.
    [[nodiscard]] Status remove_unnamed(const std::vector<FileEntry>& named) const;
    /// Removes files that the manifest no longer names. One that cannot be removed now is removed at the next start.
    void remove(const std::set<std::string>& names) const;
    /// Moves a damaged file to `quarantine/`, where it can be examined. A missing file leaves a note there.
    void quarantine(const std::string& name, const Error& why);
    /// Leaves a note in `quarantine/` about a file whose corrupt blocks a compaction has dropped.
    void note_lost_blocks(const std::string& name, const std::string& why);
    [[nodiscard]] Result<uint64_t> free_bytes() const { return TRY(files_.space(options_.directory)).free_bytes; }
    [[nodiscard]] uint64_t quarantined_files() const { return quarantined_files_.load(std::memory_order_relaxed); }
    /// Files that were put aside in earlier runs count, too.
    [[nodiscard]] Status count_quarantined();
    /// Makes a store in another directory, of hard links to these files.
    [[nodiscard]] Status link_to(const std::string& directory,
                                 const std::vector<FileEntry>& files,
                                 std::string_view manifest) const;

  private:
    void write_note(const std::string& name, std::string_view note) const;

    FileSystem& files_;  // outlives this
    Gauge& quarantined_gauge_;
    const Options options_;
    std::atomic<uint64_t> quarantined_files_{0};
};

}  // namespace belfry::store
