#pragma once

#include <string>

namespace belfry {

/// "84 KiB", "1.2 GiB".
[[nodiscard]] std::string format_size(double bytes);

}  // namespace belfry
