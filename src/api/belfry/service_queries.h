#pragma once

#include "model/sample.h"

#include <set>
#include <string>
#include <string_view>
#include <vector>

// PromQL for the service metrics.

namespace belfry::api {

/// `label="value"`, quoted.
[[nodiscard]] std::string matcher_for(std::string_view label, std::string_view value);
/// Matchers of a bounded length that together select exactly `values`.
[[nodiscard]] std::vector<std::string> matchers_for(std::string_view label, const std::set<std::string>& values);

/// A histogram of the request durations of each service in the whole minutes of `range`.
/// Empty if the range has no whole minute.
[[nodiscard]] std::string latency_rollup_query(std::string_view matchers, model::TimeRange range);

}  // namespace belfry::api
