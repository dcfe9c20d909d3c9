#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry {

/// Whether an error message reports ENOSPC or EDQUOT.
[[nodiscard]] bool reports_no_space(std::string_view message);
/// Whether the disk of `path` has so little free space that even a small write may fail.
[[nodiscard]] bool is_disk_exhausted(const std::string& path);
/// Allocates the blocks of [from, to) without changing the file's size. True also if the file system cannot preallocate.
[[nodiscard]] bool preallocate(int fd, uint64_t from, uint64_t to);

/// Preallocated spare files in a data directory. The program that fills a disk also takes whatever is freed, so a spare file is
/// renamed into place instead of deleted. Any thread, but one at a time for each name.
class DiskReserve {
  public:
    static constexpr std::string_view DIRECTORY = "reserve";
    /// The spare file that is released so that a deletion can rewrite files.
    static constexpr std::string_view BALLAST = "ballast";

    explicit DiskReserve(const std::string& data_directory);

    /// Creates the spare file if it is missing, and allocates its blocks.
    [[nodiscard]] Status allocate(std::string_view name, uint64_t bytes) const;
    /// Moves the spare file to `path`, which must not exist.
    [[nodiscard]] Status take(std::string_view name, const std::string& path) const;
    /// Makes an obsolete file the spare one for `replace`.
    [[nodiscard]] Status recycle(std::string_view name, const std::string& path) const;
    /// Like `write_file_atomically`, without allocating. The old file becomes the spare one.
    [[nodiscard]] Status replace(std::string_view name, const std::string& path, std::string_view bytes) const;
    /// Frees the spare file's space.
    void release(std::string_view name) const;

  private:
    [[nodiscard]] std::string path_of(std::string_view name) const;

    const std::string directory_;
};

}  // namespace belfry
