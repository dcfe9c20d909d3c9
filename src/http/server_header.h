#pragma once

#include <string_view>

namespace belfry::http {

/// Tells an agent that a response is its server's, and not a proxy's. Proxies replace the standard `Server` header.
inline constexpr std::string_view SERVER_HEADER = "belfry-server";

}  // namespace belfry::http
