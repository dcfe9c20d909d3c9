#pragma once

#include <string_view>

namespace belfry::table {

/// Ends a captured text that was cut at a size limit.
inline constexpr std::string_view TRUNCATED_SUFFIX = "... [TRUNCATED]";

}  // namespace belfry::table
