#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::capture {

/// The unit of the times in /proc. USER_HZ is 100 on all supported architectures.
inline constexpr int64_t PROC_TICK_NS = 10'000'000;

/// Where the host's files are.
struct HostPaths {
    std::string proc = "/proc";
    std::string cgroup = "/sys/fs/cgroup";  // the cgroup2 mount, or its parent if it is named `unified`
    std::string root;                       // prefix of /etc, /run and /var

    [[nodiscard]] std::string process_file(uint32_t pid, std::string_view name) const;
    /// Empty if the process is gone or the file is not readable.
    [[nodiscard]] std::string read_process_file(uint32_t pid, std::string_view name) const;
};

struct DirectoryEntry {
    std::string name;
    uint64_t inode = 0;
};

/// Without symbolic links. Empty on an error.
[[nodiscard]] std::vector<DirectoryEntry> list_subdirectories(const std::string& path);

/// The last number in the line that starts with `key`, as in /proc/PID/status and /proc/PID/io. 0 if there is none.
[[nodiscard]] uint64_t proc_field(std::string_view text, std::string_view key);

}  // namespace belfry::capture
