#pragma once

#include "base/file.h"
#include "base/result.h"

#include <string>

namespace belfry::config {
struct Config;
}

namespace belfry::app {

/// The name that identifies this host in telemetry. It is the kernel's host name, unless that is a container ID, which
/// changes whenever the container is recreated. Then it is the first of: the ID saved in the data directory, the name in
/// /etc/hostname below host.root, and the current ID.
struct HostName {
    std::string kernel_name;
    bool in_container = false;
    std::string host_root;
    std::string data_dir;

    [[nodiscard]] static HostName of(const config::Config& config);

    [[nodiscard]] std::string resolve(FileSystem& files) const;
    /// Saves the container ID if it is the name. The caller holds the data directory.
    [[nodiscard]] Status save(FileSystem& files) const;
};

[[nodiscard]] std::string host_name(const config::Config& config);

}  // namespace belfry::app
