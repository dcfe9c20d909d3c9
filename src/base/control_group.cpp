#include "base/control_group.h"

#include "base/number.h"

#include <algorithm>
#include <fstream>
#include <thread>

namespace belfry {
namespace {

/// UINT64_MAX if the file is missing or has no number there, such as "max" or -1.
uint64_t number_in_kernel_file(const std::string& path, int skipped_words = 0) {
    std::ifstream file(path);
    std::string word;
    for (int i = 0; i <= skipped_words; ++i)
        if (!(file >> word)) return UINT64_MAX;
    return parse_uint(word).value_or(UINT64_MAX);
}

/// The lowest `limit_of(directory, is_version_2)`. Inside a container, the path may be that of the host, of which only the last
/// part is mounted.
template <typename Limit>
uint64_t lowest_group_limit(const std::string& root, const std::string& controller, const Limit& limit_of) {
    uint64_t out = UINT64_MAX;
    std::ifstream groups(root + "/proc/self/cgroup");
    for (std::string line; std::getline(groups, line);) {
        const size_t first = line.find(':');
        const size_t second = line.find(':', first + 1);
        if (second == std::string::npos) continue;
        const std::string controllers = line.substr(first + 1, second - first - 1);
        const bool is_version_2 = controllers.empty();
        if (!is_version_2 && ("," + controllers + ",").find("," + controller + ",") == std::string::npos) continue;
        const std::string mount = root + "/sys/fs/cgroup/" + (is_version_2 ? "" : controller);
        for (std::string path = line.substr(second + 1) + "/"; path.find('/') != std::string::npos;) {
            path.erase(path.rfind('/'));
            out = std::min(out, limit_of(mount + path, is_version_2));
        }
    }
    return out;
}

}  // namespace

uint64_t control_group_memory_bytes(const std::string& root) {
    const uint64_t machine_kib = number_in_kernel_file(root + "/proc/meminfo", 1);  // MemTotal is the first line
    const auto limit_of = [](const std::string& directory, bool is_version_2) {
        return number_in_kernel_file(directory + (is_version_2 ? "/memory.max" : "/memory.limit_in_bytes"));
    };
    return std::min(machine_kib == UINT64_MAX ? UINT64_MAX : machine_kib << 10,
                    lowest_group_limit(root, "memory", limit_of));
}

uint64_t control_group_cores(const std::string& root) {
    return lowest_group_limit(root, "cpu", [](const std::string& directory, bool is_version_2) {
        const uint64_t quota = number_in_kernel_file(directory + (is_version_2 ? "/cpu.max" : "/cpu.cfs_quota_us"));
        const uint64_t period = is_version_2 ? number_in_kernel_file(directory + "/cpu.max", 1)
                                             : number_in_kernel_file(directory + "/cpu.cfs_period_us");
        return quota == UINT64_MAX || period == UINT64_MAX || period == 0 ? UINT64_MAX : (quota + period - 1) / period;
    });
}

unsigned usable_cores() {
    static const uint64_t CORES = std::min<uint64_t>(std::thread::hardware_concurrency(), control_group_cores(""));
    return std::max(1U, static_cast<unsigned>(CORES));
}

}  // namespace belfry
