#pragma once

#include "base/result.h"
#include "config/config.h"
#include "net/address.h"

#include <string>

namespace belfry::app {

/// `server.public_url` or one of its older names, with a scheme and without a trailing slash; empty if none is set.
[[nodiscard]] Result<std::string> configured_public_url(const config::Config& config);

/// A URL at which a browser reaches the server that is bound to `bound`, and whose host the Host policy accepts.
[[nodiscard]] std::string default_public_url(const config::Config& config, const net::Address& bound);

}  // namespace belfry::app
