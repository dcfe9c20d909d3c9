#pragma once

#include "resource/service.h"

#include <string>
#include <vector>

namespace belfry::resource {

/// The fields that identify a resource, except for `kind`.
[[nodiscard]] std::vector<Field> common_fields(const Kind& kind);
/// A JSON Schema (draft 07) for one resource of any of these kinds.
[[nodiscard]] std::string json_schema(const Kinds& kinds);

}  // namespace belfry::resource
