#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::capture {

/// The non-empty parts of `text` between separators. Valid as long as `text`.
[[nodiscard]] std::vector<std::string_view> split_nonempty(std::string_view text, char separator);
/// The rest of the first line that starts with `prefix`, without leading white space; empty if there is none.
[[nodiscard]] std::string_view procfs_value(std::string_view text, std::string_view prefix);
/// 0 if `text` does not start with a hexadecimal number.
[[nodiscard]] uint64_t procfs_hex(std::string_view text);
/// Follows symbolic links; 0, with `errno` set, if the file is missing or inaccessible.
[[nodiscard]] uint64_t inode_of_path(const std::string& path);
/// In clock ticks since boot; 0 if the process has exited.
[[nodiscard]] uint64_t start_ticks_of(uint32_t pid, const std::string& proc = "/proc");
/// After the main thread has exited, the maps, executable and namespaces of a process are only in the directories of its other
/// threads. Returns one of them; `pid` if there is none.
[[nodiscard]] uint32_t other_thread_of(uint32_t pid, const std::string& proc = "/proc");

}  // namespace belfry::capture
