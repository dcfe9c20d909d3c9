#pragma once

#include "model/alarm.h"

#include <string_view>

namespace belfry::model {

/// Empty if there is no such dimension. Valid as long as `pairs`.
[[nodiscard]] inline std::string_view value_of(const Dimensions& pairs, std::string_view name) {
    for (const auto& [key, value] : pairs)
        if (key == name) return value;
    return {};
}

}  // namespace belfry::model
