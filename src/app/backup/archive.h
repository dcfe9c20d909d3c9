#pragma once

#include "app/backup/tar.h"
#include "base/corruption.h"
#include "base/file.h"
#include "base/result.h"
#include "datapath/snapshot_files.h"

#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::app {

// A backup is a directory with the entries of a data directory that are `in_backup` (datapath/layout.h), or the same as a tar
// stream. It also has:
//
//   corrupt-files.txt                  only if files were corrupt beyond repair: a line for each
//   checksums                          the last one; see datapath/snapshot_files.h
//
// The log is not in it: the stores hold all that it held, and its topics go on at their positions.

using datapath::CHECKSUMS;
using datapath::CORRUPT_FILES;
using datapath::files_below;
using datapath::remove_tree;

/// Reads the files of such a directory as a tar stream, part by part; makes `checksums` on the way. Verifies and repairs each
/// store file before it reads it, and adds `corrupt-files.txt` to the directory if it must. One thread at a time.
class ArchiveSource {
  public:
    /// `files` as given by `files_below`. `time_s` stands in the headers. `corrupt_files` has the lines for the files outside
    /// the stores. An error of `pace` ends the stream.
    ArchiveSource(FileSystem& file_system,
                  std::string directory,
                  std::vector<std::string> files,
                  int64_t time_s,
                  std::string corrupt_files = "",
                  ReadPace pace = {});
    /// Appends the next part; false: that was the last one.
    [[nodiscard]] Result<bool> next(std::string& out);
    /// What `checksums` holds, once all files were read.
    [[nodiscard]] const std::string& checksums() const { return checksums_; }

  private:
    [[nodiscard]] Status open_next();

    FileSystem& file_system_;  // outlives this
    std::string corrupt_files_;
    std::string directory_;
    std::vector<std::string> files_;
    int64_t time_s_;
    ReadPace pace_;
    size_t at_ = 0;  // of files_
    std::unique_ptr<File> file_;
    uint64_t size_ = 0;
    uint64_t offset_ = 0;
    uint32_t crc_ = 0;
    std::string checksums_;
};

/// Writes the files that a TarReader (or a test) gives into a directory; compares them with `checksums` at the end. With an
/// empty `directory` it only compares.
class ArchiveTarget final : public TarSink {
  public:
    ArchiveTarget(FileSystem& file_system, std::string directory)
        : file_system_(file_system), directory_(std::move(directory)) {}
    [[nodiscard]] Status begin(const TarEntry& entry) override;
    [[nodiscard]] Status content(std::string_view bytes) override;
    [[nodiscard]] Status end() override;
    /// All files have arrived with the right checksums, and are synced.
    [[nodiscard]] Status finish();
    [[nodiscard]] uint64_t bytes() const { return bytes_; }
    [[nodiscard]] size_t files() const { return seen_.size(); }
    /// The content of `corrupt-files.txt`; empty if the backup has none.
    [[nodiscard]] const std::string& corrupt_files() const { return corrupt_files_; }

  private:
    struct Seen {
        uint32_t crc = 0;
        uint64_t size = 0;
        friend bool operator==(const Seen&, const Seen&) = default;
    };
    FileSystem& file_system_;  // outlives this
    std::string directory_;
    std::string name_;
    std::unique_ptr<File> file_;
    Seen current_;
    std::map<std::string, Seen> seen_;
    std::string checksums_;
    std::string corrupt_files_;
    uint64_t bytes_ = 0;
};

/// Gives a whole tar stream to `target`.
[[nodiscard]] Status read_archive(std::FILE* input, ArchiveTarget& target);
/// The same for a backup in the form of a directory.
[[nodiscard]] Status read_archive(FileSystem& files, const std::string& directory, ArchiveTarget& target);

}  // namespace belfry::app
