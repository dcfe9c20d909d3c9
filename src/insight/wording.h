#pragma once

#include <string>

// Quantities in the sentences of findings.

namespace belfry::insight {

/// "0.4 ms", "35 ms", "1.2 s".
[[nodiscard]] std::string format_seconds(double seconds);
/// 0.004 is "0.4 %", 0.35 is "35 %".
[[nodiscard]] std::string format_percent(double share);
/// "0.04", "1.2", "350".
[[nodiscard]] std::string format_amount(double value);

}  // namespace belfry::insight
