#pragma once

#include "base/result.h"
#include "config/config.h"

#include <string>
#include <utility>
#include <vector>

namespace belfry::config {

/// (name, value) pairs: "server.listen" from flags, "BELFRY_SERVER__LISTEN" from the environment.
using Overrides = std::vector<std::pair<std::string, std::string>>;

/// Where a value came from: "default", "file /etc/belfry/belfry.toml:12", "environment", "flag".
struct Loaded {
    Config config;
    std::vector<std::pair<std::string, std::string>>
        sources;            // key name -> source, only what was set; the last one wins
    std::string file = {};  // empty without one
};

struct LoadOptions {
    std::string file;       // "" = none; beside it, conf.d/*.toml are read in the order of their names
    Overrides environment;  // of the whole process; other names are passed over
    Overrides flags;
};

/// Default < file < conf.d < environment < flag. An unknown key or a bad value is an error that names the line and, for
/// a name, the nearest known one.
[[nodiscard]] Result<Loaded> load(const LoadOptions& options);

/// Sets keys of a loaded configuration. The values are TOML, as `Key::print` writes them.
[[nodiscard]] Status override_keys(Loaded& loaded, const Overrides& values, const std::string& source);

/// The process's environment.
[[nodiscard]] Overrides process_environment();

}  // namespace belfry::config
