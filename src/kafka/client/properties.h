#pragma once

#include "base/result.h"

#include <string>

namespace belfry::kafka {

/// Reads a file of librdkafka settings as `open_client` does, without creating a client.
[[nodiscard]] Status check_properties(const std::string& path);

}  // namespace belfry::kafka
