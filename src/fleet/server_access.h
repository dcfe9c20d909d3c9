#pragma once

#include "http/fetch.h"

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
    http::ProxyOptions proxy = {};

    [[nodiscard]] http::ConnectionOptions connection() const {
        return {tls ? tls->options() : http::TlsOptions(), proxy};
    }
    /// An authenticated request for a path below the URL.
    [[nodiscard]] Result<http::FetchRequest> request(std::string_view target) const;
};

/// The status of a response, with the server's message.
[[nodiscard]] Error rejection_of(const http::FetchResponse& response);

}  // namespace belfry::fleet
