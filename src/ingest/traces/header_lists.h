#pragma once

#include "model/pattern.h"

#include <optional>
#include <string>
#include <string_view>

namespace belfry::ingest {

/// Redacts flat lists in which header names and values alternate, such as Node.js's `rawHeaders`:
/// ["Host", "a", "Authorization", "Bearer x"]. `secret_name` matches the names whose values are secret.
/// Returns nothing if the text has no such secret.
[[nodiscard]] std::optional<std::string> redact_header_lists(std::string_view text, const model::Pattern& secret_name);

}  // namespace belfry::ingest
