#pragma once

#include "schema/key.h"

namespace belfry::capture {

struct CaptureConfig;

/// Keys of the configuration, in the order of config/belfry.toml.
[[nodiscard]] schema::Keys<CaptureConfig> capture_keys();  // [capture]

}  // namespace belfry::capture
