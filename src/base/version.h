#pragma once

#include <string_view>

namespace belfry {

inline constexpr std::string_view VERSION = "0.2.0";

}  // namespace belfry
