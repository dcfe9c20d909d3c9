#pragma once

#include "capture/events.h"

#include <string>

namespace belfry::capture {

/// Turns an IPv4-mapped IPv6 address into IPv4 and clears the bytes that the family does not use.
[[nodiscard]] Endpoint normalized(const Endpoint& endpoint);
/// The value of an address column: an IP address, "unix" for a Unix socket, or "-" if it is unknown.
[[nodiscard]] std::string address_text(const Endpoint& endpoint);

[[nodiscard]] bool is_loopback(const Endpoint& endpoint);

}  // namespace belfry::capture
