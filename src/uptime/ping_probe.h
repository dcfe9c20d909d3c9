#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "uptime/tcp_probe.h"

#include <cstdint>
#include <string>

namespace belfry::uptime {

/// Sends one ICMP echo request, over IPv4 if the host has such an address. Returns why the host is down, or "" if it replied.
/// An error means that this process may not use ICMP.
[[nodiscard]] Result<std::string> probe_ping(Clock& clock,
                                             const std::string& host,
                                             int64_t timeout_ms,
                                             const AddressCheck& admit = {});

}  // namespace belfry::uptime
