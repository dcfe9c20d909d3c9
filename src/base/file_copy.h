#pragma once

#include "base/file.h"
#include "base/result.h"

#include <string>

namespace belfry {

/// Whether a hard link or a rename between the two can work. True if one of them is missing.
[[nodiscard]] bool is_same_file_system(const std::string& first, const std::string& second);

/// Replaces `to` with a synced copy. Its name is durable after `sync_dir` of the directory.
[[nodiscard]] Status copy_file(FileSystem& files, const std::string& from, const std::string& to);

/// A hard link to an immutable file, or a copy if `to` is on another file system. `exhausted` if the copy would leave less than a
/// tenth of that disk free, because the WAL may need the space.
[[nodiscard]] Status link_or_copy(FileSystem& files, const std::string& from, const std::string& to);

}  // namespace belfry
