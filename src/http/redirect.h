#pragma once

#include "base/result.h"
#include "http/fetch.h"

#include <string>
#include <string_view>

namespace belfry::http {

inline constexpr int REDIRECTS_MAX = 10;

struct Redirect {
    Url server;
    std::string target;  // path and query
};

[[nodiscard]] bool is_redirect(const FetchResponse& response);
/// Resolves a Location header against the request that received it (RFC 3986, section 5.2).
[[nodiscard]] Result<Redirect> resolve_redirect(const Url& server, std::string_view target, std::string_view location);

}  // namespace belfry::http
