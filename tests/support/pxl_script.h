#pragma once

#include "query/pxl/compiler.h"

#include <string>

namespace belfry::tests {

/// Tables in memory, at the time 100 s. `requests` and `owners` are small enough to read in a golden file. Each
/// captured table has three generated rows of the pod `shop/web`. Scans apply their hints, so a wrong hint changes the
/// result.
[[nodiscard]] const pxl::Environment& pxl_environment();

/// Runs a plan once. Each output is a line with its name and columns, and then one line per row.
[[nodiscard]] Result<std::string> run_pxl_plan(pxl::Plan plan, query::Context& context);

}  // namespace belfry::tests
