#pragma once

#include "base/json.h"

#include <string>

namespace belfry::resource {

/// Block-style YAML with sorted keys, ending in a newline. Parsers of YAML 1.1 and 1.2 read the same values from it.
[[nodiscard]] std::string to_yaml(const JsonView& value);

}  // namespace belfry::resource
