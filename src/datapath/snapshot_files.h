#pragma once

#include "base/file.h"
#include "base/result.h"
#include "datapath/layout.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::datapath {

// The files of a snapshot or a backup, and the list of their checksums:
//
//   "belfry-backup 1\n", then one line per file: crc32c (8 hex digits), size, name

inline constexpr std::string_view CHECKSUMS = entry::CHECKSUMS.name;
inline constexpr std::string_view CORRUPT_FILES = entry::CORRUPT_FILES.name;
inline constexpr std::string_view CHECKSUMS_HEADER = "belfry-backup 1\n";
/// Inside an existing directory, while a backup or a restore fills it.
inline constexpr std::string_view UNFINISHED_COPY = "copy.making";
/// At the root of a freshly formatted disk. It belongs to the file system.
inline constexpr std::string_view LOST_AND_FOUND = "lost+found";
inline constexpr uint64_t CHECKSUMS_BYTES_MAX = 64ULL << 20;  // a file takes about 70 bytes

struct FileChecksum {
    std::string name;
    uint32_t crc = 0;
    uint64_t bytes = 0;
};
[[nodiscard]] std::string checksum_line(const FileChecksum& file);
/// `text` begins with the header.
[[nodiscard]] Result<std::vector<FileChecksum>> parse_checksums(std::string_view text);
/// Adds the file `name` of a finished snapshot to its list.
[[nodiscard]] Status add_to_checksums(FileSystem& files, const std::string& directory, const std::string& name);

/// The files in a directory and its direct subdirectories: relative, sorted, and without the list of checksums.
[[nodiscard]] Result<std::vector<std::string>> files_below(FileSystem& files, const std::string& directory);
/// Removes a file, or a directory with its content. Succeeds if it is missing.
[[nodiscard]] Status remove_tree(FileSystem& files, const std::string& path);
/// The names in a directory, without `lost+found`.
[[nodiscard]] Result<std::vector<std::string>> list_content(FileSystem& files, const std::string& directory);
/// Like `remove_tree`, but a directory that is a mount point or a symbolic link is only emptied.
[[nodiscard]] Status remove_entry(FileSystem& files, const std::string& path);
/// Replaces `to` with `from`, which is in a staging directory that the caller removes afterwards. A mount point or a symbolic link
/// stays, and receives a copy. After a crash, call it again if `from` still exists.
[[nodiscard]] Status replace_entry(FileSystem& files, const std::string& from, const std::string& to);

}  // namespace belfry::datapath
