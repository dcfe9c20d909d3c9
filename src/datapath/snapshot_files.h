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

}  // namespace belfry::datapath
