#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "net/address.h"

#include <string_view>
#include <vector>

namespace belfry::cluster {

/// Parses "HOST:PORT". Unlike in a listen address, the host may be a DNS name, which is kept unresolved.
[[nodiscard]] Result<net::Address> parse_node_address(std::string_view text);

/// The IP addresses of a node address; never empty. Blocks for a few seconds at most.
[[nodiscard]] Result<std::vector<net::Address>> resolve_node_address(Clock& clock, const net::Address& address);

/// Whether the IP address belongs to a network interface of this host.
[[nodiscard]] bool is_local_address(const net::Address& address);

}  // namespace belfry::cluster
