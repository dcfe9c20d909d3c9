#pragma once

#include <string_view>

namespace belfry::model {

/// Owns what Belfry itself keeps in the log store. It is not a valid tenant name, so no request can read, write or delete
/// its lines. They are not forwarded.
inline constexpr std::string_view INTERNAL_TENANT = "belfry/internal";

}  // namespace belfry::model
