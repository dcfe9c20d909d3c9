#pragma once

#include "base/result.h"
#include "config/config.h"

#include <string>
#include <vector>

namespace belfry::app {

/// Would a server start with this configuration and its files? Calls the functions that the start calls; their warnings
/// go to `warnings`. What depends on the machine (a port that is in use, a full disk) is not checked.
[[nodiscard]] Status check_startable(const config::Config& config, std::vector<std::string>& warnings);

}  // namespace belfry::app
