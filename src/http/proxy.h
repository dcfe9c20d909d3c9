#pragma once

#include "base/result.h"
#include "http/url_parts.h"

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::http {

/// How HTTP_PROXY, HTTPS_PROXY and NO_PROXY apply. They never apply to loopback.
enum class ProxyEnvironment : uint8_t {
    ignored,
    /// The proxy or a direct connection, whichever works. Container runtimes set the variables for every process, also
    /// where the proxy cannot reach internal servers.
    automatic,
    required,
};

/// The outbound proxy settings of Prometheus.
struct ProxyOptions {
    std::string url;       // may contain credentials; overrides the environment
    std::string no_proxy;  // exceptions to `url`
    ProxyEnvironment environment = ProxyEnvironment::automatic;
    std::vector<std::pair<std::string, std::string>> connect_headers;
    friend bool operator==(const ProxyOptions&, const ProxyOptions&) = default;
};

struct OutboundProxy {
    Url url;
    std::string authorization;  // the value of Proxy-Authorization, or empty
};

/// "[http[s]://][user[:password]@]host[:port]". Errors do not quote the text.
[[nodiscard]] Result<OutboundProxy> parse_proxy_url(std::string_view text);
/// `list` has domains, addresses (both with an optional port), CIDR ranges or "*". A domain includes its subdomains; with a
/// leading dot it means only them.
[[nodiscard]] bool matches_no_proxy(std::string_view list, const Url& target);
/// Nothing for a direct connection.
[[nodiscard]] Result<std::optional<OutboundProxy>> select_proxy(
    const ProxyOptions& options,
    const Url& target,
    const std::function<const char*(const char*)>& environment = [](const char* name) { return std::getenv(name); });

}  // namespace belfry::http
