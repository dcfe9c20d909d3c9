#pragma once

#include "app/cli/history/progress.h"
#include "app/cli/outcome.h"
#include "app/cli/remote.h"

#include <algorithm>

namespace belfry::app {

// An export directory has SIGNAL.jsonl.gz for each signal, with the response of its export route. manifest.json is written last,
// so it marks a finished export:
//
//   {"version":1,"created_ms":1797598800000,"file_bytes":{"metrics":1234,"traces":567},"metric_metadata":{...},"warnings":[]}

inline constexpr int64_t EXPORT_VERSION = 1;
inline constexpr std::string_view EXPORT_SIGNALS[] = {"metrics", "logs", "traces"};

[[nodiscard]] inline std::string export_manifest_path(const std::string& directory) {
    return directory + "/manifest.json";
}
[[nodiscard]] inline std::string export_signal_path(const std::string& directory, std::string_view signal) {
    return fmt::format("{}/{}.jsonl.gz", directory, signal);
}
[[nodiscard]] inline bool wants_signal(const config::CommandLine& line, std::string_view signal) {
    return line.signals.empty() || std::find(line.signals.begin(), line.signals.end(), signal) != line.signals.end();
}

[[nodiscard]] Result<Outcome> export_directory(const config::CommandLine& line,
                                               const Remote& remote,
                                               Progress& progress);
[[nodiscard]] Outcome import_directory(const config::CommandLine& line, const Remote& remote, Progress& progress);

}  // namespace belfry::app
