#pragma once

#include "config/config.h"
#include "datapath/layout.h"

namespace belfry::app {

/// Turns `forward.only` off if another setting needs local storage. Fails if the data directory does not suit the result.
[[nodiscard]] Status settle_agent_mode(config::Config& config, FileSystem& files, const datapath::Layout& data);

}  // namespace belfry::app
