#include "capture/probe/procfs.h"

#include "base/file.h"
#include "base/number.h"
#include "ingest/host/decode.h"
#include "ingest/host/proc_file.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>

namespace belfry::capture {

std::vector<std::string_view> split_nonempty(std::string_view text, char separator) {
    std::vector<std::string_view> fields;
    while (!text.empty()) {
        const size_t end = std::min(text.find(separator), text.size());
        if (end > 0) fields.push_back(text.substr(0, end));
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return fields;
}

std::string_view procfs_value(std::string_view text, std::string_view prefix) {
    for (const std::string_view line : split_nonempty(text, '\n')) {
        if (line.starts_with(prefix))
            return line.substr(std::min(line.find_first_not_of(" \t", prefix.size()), line.size()));
    }
    return {};
}

uint64_t procfs_hex(std::string_view text) {
    uint64_t value = 0;
    std::from_chars(text.data(), text.data() + text.size(), value, 16);
    return value;
}

uint64_t inode_of_path(const std::string& path) {
    struct stat status {};
    return ::stat(path.c_str(), &status) == 0 ? status.st_ino : 0;
}

uint64_t start_ticks_of(uint32_t pid, const std::string& proc) {
    const std::string text = ingest::host::read_small_file(fmt::format("{}/{}/stat", proc, pid));
    const auto stat = ingest::host::parse_process_stat(text);
    return stat ? stat->start_ticks : 0;
}

uint32_t other_thread_of(uint32_t pid, const std::string& proc) {
    const auto names = real_file_system().list(fmt::format("{}/{}/task", proc, pid));
    if (!names.ok()) return pid;
    for (const std::string& name : *names)
        if (const uint64_t thread = parse_uint(name).value_or(pid); thread != pid) return static_cast<uint32_t>(thread);
    return pid;
}

}  // namespace belfry::capture
