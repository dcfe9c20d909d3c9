#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "config/config.h"

#include <string>

namespace belfry::cluster {

/// The address at which other nodes reach this one: `cluster.address`, or `server.listen`, or, if that is a wildcard, the
/// entry of `cluster.join` that resolves to this host. `previous` is the address from the last run, if any.
/// `unavailable`: a name in `cluster.join` cannot be resolved yet.
[[nodiscard]] Result<std::string> find_own_address(const config::Config& config,
                                                   Clock& clock,
                                                   const std::string& previous);

}  // namespace belfry::cluster
