#pragma once

#include "query/pxl/script_value.h"

namespace belfry::pxl {

/// Drops the rows of deployment environments other than `compilation.deployment_environment`. Rows without an
/// environment are kept. `frame` has all columns of a stored table.
[[nodiscard]] Result<DataFrame> filter_by_environment(Compilation& compilation, DataFrame frame);

}  // namespace belfry::pxl
