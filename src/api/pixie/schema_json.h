#pragma once

#include "query/pxl/environment.h"

#include <string>

namespace belfry::pixie {

/// The tables, functions and entity names of an environment, for completion: the body of `GET /api/v1/pxl/schema`.
[[nodiscard]] std::string schema_json(const pxl::Environment& environment);

}  // namespace belfry::pixie
