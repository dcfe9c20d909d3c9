#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "http/resolve.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace belfry::uptime {

/// Called for each resolved address before anything is sent to it; an error skips the address. Unset: all are allowed.
using AddressCheck = std::function<Status(const sockaddr_storage&)>;

struct TcpProbe {
    std::string host;
    int port = 0;
    int64_t timeout_ms = 0;
    size_t banner_bytes = 0;  // that are waited for; 0: connecting is enough
    AddressCheck admit = {};
};

/// Connects and reads up to so many bytes of what the other side says first. Ends by its deadline.
[[nodiscard]] Result<std::string> probe_tcp(Clock& clock, const TcpProbe& probe);

/// Sends a datagram and gives the answer's bytes, at most 1024, which came from the address asked. `kind`: a pair of
/// socket type and protocol.
struct DatagramProbe {
    std::string host;
    int port = 0;
    int64_t timeout_ms = 0;
    int type = 0;      // SOCK_DGRAM, SOCK_RAW
    int protocol = 0;  // 0, IPPROTO_ICMP
    /// Other datagrams are skipped. Unset: the first one is the response.
    std::function<bool(std::string_view)> is_response;
};
struct DatagramAnswer {
    std::string bytes;
    int64_t sent_ns = 0;  // wall time
    int64_t received_ns = 0;
};
[[nodiscard]] Result<DatagramAnswer> probe_datagram(Clock& clock, const DatagramProbe& probe, const std::string& bytes);
/// The same for a resolved address, in place of the probe's host and port.
[[nodiscard]] Result<DatagramAnswer> probe_datagram_at(Clock& clock,
                                                       const http::ResolvedAddress& to,
                                                       const DatagramProbe& probe,
                                                       const std::string& bytes);
/// False if this process is not permitted to open an ICMP socket of this type.
[[nodiscard]] bool may_use_icmp(int socket_type);

}  // namespace belfry::uptime
