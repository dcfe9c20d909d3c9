#pragma once

#include "http/message.h"
#include "http/refusal.h"

#include <string>
#include <string_view>

namespace belfry::cluster {

inline constexpr std::string_view NOT_HERE_HEADER = "Belfry-Not-Here";

/// A 503 that asks the client to retry.
[[nodiscard]] inline http::Response later(std::string_view why) {
    http::Response out = http::error_response(503, "unavailable", why);
    out.set_header("Retry-After", std::to_string(http::RETRY_AFTER_S));
    return out;
}

/// The request had no effect, so the proxy may retry it too.
[[nodiscard]] inline http::Response not_carried_out(std::string_view why) {
    http::Response out = later(why);
    out.set_header(NOT_HERE_HEADER, "1");
    return out;
}

}  // namespace belfry::cluster
