#pragma once

#include "resource/service.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::resource {

/// Ignores letter case, hyphens, underscores and a plural s.
[[nodiscard]] bool is_same_kind_name(std::string_view a, std::string_view b);
/// The fields that identify a resource, except for `kind`.
[[nodiscard]] std::vector<Field> common_fields(const Kind& kind);
/// A JSON Schema (draft 07) for one resource of any of these kinds.
[[nodiscard]] std::string json_schema(const Kinds& kinds);

}  // namespace belfry::resource
