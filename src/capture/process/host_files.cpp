#include "capture/process/host_files.h"

#include "base/number.h"
#include "capture/probe/procfs.h"
#include "ingest/host/proc_file.h"

#include <dirent.h>

#include <algorithm>

namespace belfry::capture {

std::string HostPaths::process_file(uint32_t pid, std::string_view name) const {
    return fmt::format("{}/{}/{}", proc, pid, name);
}

std::string HostPaths::read_process_file(uint32_t pid, std::string_view name) const {
    return ingest::host::read_small_file(process_file(pid, name));
}

std::vector<DirectoryEntry> list_subdirectories(const std::string& path) {
    std::vector<DirectoryEntry> out;
    DIR* directory = ::opendir(path.c_str());
    if (directory == nullptr) return out;
    while (const dirent* entry = ::readdir(directory)) {
        const std::string_view name = entry->d_name;
        // /proc reports an unknown type for a process that is exiting.
        const bool is_directory = entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN;
        if (is_directory && name != "." && name != "..") out.push_back({std::string(name), entry->d_ino});
    }
    ::closedir(directory);
    return out;
}

uint64_t proc_field(std::string_view text, std::string_view key) {
    for (const std::string_view line : split_nonempty(text, '\n'))
        if (line.starts_with(key)) return parse_uint(line.substr(line.find_last_of(" \t") + 1)).value_or(0);
    return 0;
}

}  // namespace belfry::capture
