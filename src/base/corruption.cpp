#include "base/corruption.h"

#include "base/counter.h"
#include "base/log.h"

#include <map>
#include <mutex>

namespace belfry {
namespace {

Counter corrupt_files_found{"belfry_corrupt_files_total",
                            "Files outside the metric, trace, log and blob stores that were found corrupt."};

std::mutex corruption_mutex;  // guards corruption_by_path
std::map<std::string, std::string> corruption_by_path;

}  // namespace

void report_corruption(const std::string& path, std::string_view problem) {
    {
        const std::lock_guard lock(corruption_mutex);
        if (!corruption_by_path.try_emplace(path, problem).second) return;
    }
    corrupt_files_found.add();
    log_error("storage", "found a corrupt file; check the disk", {{"file", path}, {"error", problem}});
}

std::vector<CorruptFile> corruption_below(const std::string& directory) {
    const std::string prefix = directory + "/";
    std::vector<CorruptFile> out;
    const std::lock_guard lock(corruption_mutex);
    for (const auto& [path, problem] : corruption_by_path)
        if (path.starts_with(prefix)) out.push_back({path.substr(prefix.size()), problem});
    return out;
}

void forget_corruption(const std::string& path) {
    const std::lock_guard lock(corruption_mutex);
    corruption_by_path.erase(path);
}

void forget_corruption_below(const std::string& directory) {
    const std::string prefix = directory + "/";
    const std::lock_guard lock(corruption_mutex);
    std::erase_if(corruption_by_path, [&](const auto& entry) { return entry.first.starts_with(prefix); });
}

}  // namespace belfry
