#pragma once

#include "http/fetch.h"
#include "http/redirect.h"
#include "model/pattern.h"
#include "uptime/tcp_probe.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace belfry::uptime {

/// Splits a URL into its server and its encoded path and query.
[[nodiscard]] Result<http::Redirect> parse_probe_url(const std::string& text);

struct HttpProbe {
    http::Redirect url;
    std::shared_ptr<http::TlsClient> tls;
    std::vector<std::pair<std::string, std::string>> headers;  // sent only to the origin of `url`
    std::optional<model::Pattern> pattern;
    int64_t timeout_ms = 0;  // including all redirects
    bool follows_redirects = false;
    std::optional<std::string> tenant = {};  // of a restricted monitor: see http/origin_tenant.h. Empty on an agent.
    AddressCheck admit = {};
};

struct HttpOutcome {
    int status = 0;
    bool body_matches = true;
    int64_t certificate_expiry_ms = 0;  // the earliest among all redirects; 0 without TLS
};

/// Sends a GET request on a new connection.
[[nodiscard]] Result<HttpOutcome> probe_http(Clock& clock, const HttpProbe& probe);

}  // namespace belfry::uptime
