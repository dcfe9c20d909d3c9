#pragma once

#include "api/belfry/status_sources.h"
#include "base/file.h"
#include "datapath/layout.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace belfry::app {

inline constexpr std::string_view DIAGNOSTICS_PATH = "/api/v1/belfry/diagnostics";

/// Contents by file name.
using DiagnosticFiles = std::map<std::string, std::string>;

/// The crashes that have not been reported for long enough yet.
struct RecentCrashes {
    uint64_t count = 0;
    uint64_t last_number = 0;
    std::string last_signal;  // this and the next are empty if the disk had no room for the report
    std::string last_time;
};

/// The directory `diagnostics` in the data directory, which explains a server that is not running:
///
///   startup.json               the version, the system and the configuration of the latest startup
///   latest.log, previous.log   the log tails of the latest two runs
///   crash-N.txt, crash-N.log   the report and the log tail of the Nth crash
///   reported                   the N of the last crash whose alarm has ended
///
/// The logs are not redacted.
class Diagnostics {
  public:
    static constexpr size_t CRASHES_KEPT = 10;
    static constexpr const char* STARTUP_FILE = "startup.json";
    static constexpr const char* LATEST_LOG = "latest.log";

    Diagnostics(FileSystem& files, const datapath::Layout& data)
        : files_(files), directory_(data.path_of(datapath::entry::DIAGNOSTICS)) {}

    /// Directs this process's crash report and log tail here, and logs recent crashes. The caller holds the data directory.
    [[nodiscard]] Status begin_run(const std::string& startup) const;
    /// Deletes old crashes, except for the first of a crash loop, and returns the number of the next.
    [[nodiscard]] uint64_t prune_crashes() const;
    [[nodiscard]] std::optional<RecentCrashes> recent_crashes() const;
    [[nodiscard]] Status mark_reported(const RecentCrashes& crashes) const;
    [[nodiscard]] Result<DiagnosticFiles> read_all() const;

  private:
    [[nodiscard]] std::string path_of(std::string_view name) const { return directory_ + "/" + std::string(name); }
    [[nodiscard]] std::string crash_stem(uint64_t number) const;
    [[nodiscard]] std::vector<uint64_t> crash_numbers() const;
    [[nodiscard]] uint64_t last_reported() const;

    FileSystem& files_;  // outlives this
    std::string directory_;
};

/// The output of `belfry version --json`.
[[nodiscard]] std::string build_json();
/// The content of startup.json.
[[nodiscard]] std::string startup_json(int64_t start_ms, const std::vector<api::ConfigRow>& config);

}  // namespace belfry::app
