#pragma once

#include <string>
#include <string_view>

namespace belfry::notify {

// A unit is "bytes", "bytes/s", "seconds", "ratio", "percent", "/s" or any other word, which is printed as a suffix. It is
// empty if it is not certain, because a wrong unit misleads.

/// From the naming conventions of Prometheus and Monasca.
[[nodiscard]] std::string unit_of_metric(std::string_view name);
/// Of the result of a PromQL, LogQL or TraceQL query.
[[nodiscard]] std::string unit_of_query(std::string_view query);
/// "1.5 GiB", "12.5%", "250ms".
[[nodiscard]] std::string format_in_unit(double value, std::string_view unit);

}  // namespace belfry::notify
