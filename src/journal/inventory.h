#pragma once

#include "base/file.h"
#include "base/result.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::journal {

// An inventory lists files that a journal directory must contain, so that their deletion by anything but Belfry is noticed. A
// file is listed after it has become durable, and unlisted before it is deleted.
//
//   NAME "\n" for each file | u32 CRC-32C of all that
//
// Releases that do not maintain inventories delete `spare-*` at startup, so a rollback leaves no outdated one behind.
inline constexpr std::string_view SEGMENT_INVENTORY = "spare-inventory";
inline constexpr std::string_view COMPACTED_INVENTORY = "spare-inventory-compacted";

/// The problem that is reported for a deleted file (base/corruption.h).
inline constexpr std::string_view MISSING_FILE = "missing";

/// Deletes the inventory if it cannot be written, so that files can still be deleted from a full disk.
[[nodiscard]] Status write_inventory(FileSystem& files, const std::string& path, const std::vector<std::string>& names);

/// The listed files of a directory that do not exist. A missing or corrupt inventory lists nothing.
[[nodiscard]] std::vector<std::string> missing_files(FileSystem& files, const std::string& directory);
[[nodiscard]] bool is_missing_file(FileSystem& files, const std::string& path);

}  // namespace belfry::journal
