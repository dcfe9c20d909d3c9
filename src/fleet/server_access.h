#pragma once

#include "http/fetch.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::fleet {

/// How an agent reaches its server.
struct ServerAccess {
    http::Url url;
    std::string key;
    std::string key_file;  // read for each request, so that the key can be rotated
    std::shared_ptr<http::TlsClient> tls = std::make_shared<http::TlsClient>(http::TlsOptions{});

    /// An authenticated request for a path below the URL.
    [[nodiscard]] Result<http::FetchRequest> request(std::string_view target) const;
};

/// The status of a response, with the server's message.
[[nodiscard]] Error rejection_of(const http::FetchResponse& response);
/// From half of `pause_ms` to all of it, so that agents do not reconnect at the same moment.
[[nodiscard]] int64_t with_jitter(int64_t pause_ms);

}  // namespace belfry::fleet
