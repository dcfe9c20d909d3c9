#pragma once

#include "app/configuration/file_report.h"
#include "config/config.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::app {

/// A file or directory that the configuration names. `belfry check-config`, the start, a reload and the watcher all load it
/// through this row, which calls the parser of the component that uses the file.
struct ReferencedFile {
    /// When a change takes effect.
    enum class Applied : uint8_t {
        on_use,
        on_reload,    // its component knows which version is in effect, and reports a rejection itself
        on_change,    // its component alone loads, watches and reports it; the row serves `belfry check-config`
        at_election,  // at startup, and when a cluster node becomes the leader; replicated to nodes that lack it
        at_startup,
    };
    std::string_view key;
    std::string path;
    Applied applied = Applied::on_use;
    Status (*read)(const config::Config& config, const std::string& path, FileReport& out) = nullptr;
    std::string_view consequence = {};  // of a rejection, in a running server

    [[nodiscard]] FileReport load(const config::Config& config) const;
};

/// The rows whose key is set. `config_file` is the TOML file, or empty.
[[nodiscard]] std::vector<ReferencedFile> referenced_files(const config::Config& config,
                                                           const std::string& config_file);

}  // namespace belfry::app
