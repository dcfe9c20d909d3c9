#pragma once

#include <string_view>

namespace belfry::model {

inline constexpr std::string_view LOG_ERROR_METRIC = "log.error";
inline constexpr std::string_view LOG_WARNING_METRIC = "log.warn";

/// The value of such a sample is its number of lines, which exceeds 1 in a burst.
[[nodiscard]] constexpr bool counts_log_lines(std::string_view metric) {
    return metric == LOG_ERROR_METRIC || metric == LOG_WARNING_METRIC;
}

}  // namespace belfry::model
