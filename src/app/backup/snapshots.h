#pragma once

#include "app/backup/archive.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::app {

/// DATA/snapshots/NAME: directories in the form of a backup (archive.h). Large files are hard links to those of the
/// stores, so that they take no space until the stores delete theirs. Any thread.
class Snapshots {
  public:
    struct Parts {
        FileSystem& files;
        Clock& clock;
        std::string directory;
        std::string data;  // the data directory, under which corrupt files are reported
        /// Writes the files of all stores into a directory that it makes; without `with_head` only what is in files.
        std::function<Status(const std::string& directory, bool with_head)> copy_to;
        /// Adds the files that belong to this node alone, before `copy_to`. May be empty.
        std::function<Status(const std::string& directory)> copy_node_files;
        /// Called while files are verified or read; its error cancels the snapshot or backup. May be empty.
        ReadPace pace = {};
    };
    struct Entry {
        std::string name;
        uint64_t bytes = 0;
    };

    explicit Snapshots(Parts parts) : parts_(std::move(parts)) {}

    /// Removes the unfinished and temporary snapshots of an earlier process. Call it at the start.
    [[nodiscard]] Status clean();
    /// Makes a snapshot and gives its name. Without `with_head` it lacks what is only in memory.
    [[nodiscard]] Result<std::string> make(bool with_head) { return create(with_head, true); }
    [[nodiscard]] Result<std::vector<Entry>> list() const;
    [[nodiscard]] Status remove(const std::string& name);

    /// A temporary snapshot for another node, without the files of this node. `list` and `remove` ignore it.
    [[nodiscard]] Result<std::string> make_copy() { return create(true, false); }
    [[nodiscard]] Status remove_copy(const std::string& name);

    /// A backup as a tar stream: call the function until it returns false. Its snapshot is removed with its last copy.
    [[nodiscard]] Result<std::function<Result<bool>(std::string& out)>> stream();

  private:
    [[nodiscard]] std::string new_name();
    [[nodiscard]] Result<std::string> create(bool with_head, bool for_restore);
    [[nodiscard]] Status copy_to(const std::string& directory, bool with_head, bool for_restore) const;
    /// Verifies the files outside the stores; the source verifies the others.
    [[nodiscard]] Result<std::unique_ptr<ArchiveSource>> open_source(const std::string& directory,
                                                                     int64_t time_s,
                                                                     bool for_restore) const;
    const Parts parts_;
    std::mutex mutex_;  // one at a time; guards serial_
    uint64_t serial_ = 0;
};

}  // namespace belfry::app
