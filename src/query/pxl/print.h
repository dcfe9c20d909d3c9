#pragma once

#include "query/pxl/plan.h"

#include <string>

namespace belfry::pxl {

/// One line per node, after its inputs, and one per output: `#2 = #1 filter equal(req_method, "GET")`.
[[nodiscard]] std::string print_plan(const Plan& plan);

/// Equal for two nodes only if they do the same with the same input objects.
[[nodiscard]] std::string node_identity(const Node& node);

}  // namespace belfry::pxl
