#pragma once

#include "capture/pxtrace/ast.h"

#include <string_view>

namespace belfry::pxtrace {

/// Parses the subset of the bpftrace language that docs/reference/pxtrace.md describes.
[[nodiscard]] Result<std::vector<Probe>> parse_program(std::string_view program);

}  // namespace belfry::pxtrace
