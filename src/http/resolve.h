#pragma once

#include "base/clock.h"
#include "base/result.h"

#include <sys/socket.h>

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::http {

struct ResolvedAddress {
    sockaddr_storage address{};
    socklen_t size = 0;
};

/// The addresses of a host, in the order to try. Literal addresses at once; names through the system's resolver, which
/// is left behind when it does not answer by the deadline (it ends by itself later).
[[nodiscard]] Result<std::vector<ResolvedAddress>> resolve(Clock& clock,
                                                           const std::string& host,
                                                           int port,
                                                           int64_t deadline_monotonic_ms);

/// The result of the newest `resolve` that timed out in the last minute and has succeeded since; empty if there is none.
[[nodiscard]] std::vector<ResolvedAddress> late_addresses(Clock& clock, const std::string& host, int port);

}  // namespace belfry::http
