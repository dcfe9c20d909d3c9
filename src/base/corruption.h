#pragma once

#include "base/result.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry {

/// What a read does at a corrupt block. A replica fails, because another node can still serve the block.
enum class OnCorruption { skip, fail };

/// Called with the number of bytes that a verification is about to read. It may sleep; an error ends the verification.
using ReadPace = std::function<Status(uint64_t bytes)>;

struct CorruptFile {
    std::string name;  // relative to the directory that was asked for
    std::string problem;
};

// The corrupt files that this process has come across. Like the log, the list is process-wide, so that a read in any layer
// reaches the status and the cluster's repair. Any thread.

/// Keeps and logs the first report for each path.
void report_corruption(const std::string& path, std::string_view problem);
/// Sorted by name.
[[nodiscard]] std::vector<CorruptFile> corruption_below(const std::string& directory);
void forget_corruption(const std::string& path);
void forget_corruption_below(const std::string& directory);

}  // namespace belfry
