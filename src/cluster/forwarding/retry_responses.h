#pragma once

#include "http/message.h"
#include "http/refusal.h"

#include <string>
#include <string_view>

namespace belfry::cluster {

inline constexpr std::string_view NOT_HERE_HEADER = "Belfry-Not-Here";

/// A 503 that asks the client to retry.
[[nodiscard]] inline http::Response later(std::string_view why) {
    return http::refusal_response(503, why);
}

/// The request had no effect, so the proxy may retry it too.
[[nodiscard]] inline http::Response not_carried_out(std::string_view why) {
    http::Response out = later(why);
    out.set_header(NOT_HERE_HEADER, "1");
    return out;
}

}  // namespace belfry::cluster
