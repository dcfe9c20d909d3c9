#include "uptime/ping_probe.h"

#include "base/jitter.h"
#include "uptime/tcp_probe.h"

#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>

#include <algorithm>

namespace belfry::uptime {
namespace {

/// The bytes of an echo request (RFC 792) with its checksum (RFC 1071), which counts for raw sockets.
std::string echo_request(uint16_t number, bool is_ipv6) {
    std::string out = {static_cast<char>(is_ipv6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO), 0, 0, 0, 'B', 'e'};
    out += static_cast<char>(number >> 8);
    out += static_cast<char>(number & 255);
    if (is_ipv6) return out;  // the kernel computes the checksum
    uint32_t sum = 0;
    for (size_t i = 0; i < out.size(); i += 2)
        sum += static_cast<uint32_t>(static_cast<uint8_t>(out[i]) << 8 | static_cast<uint8_t>(out[i + 1]));
    sum = (sum & 0xFFFF) + (sum >> 16);
    sum = ~(sum + (sum >> 16)) & 0xFFFF;
    out[2] = static_cast<char>(sum >> 8);
    out[3] = static_cast<char>(sum & 255);
    return out;
}

/// A raw socket receives every ICMP packet from the host, with its IPv4 header. A datagram socket replaces the identifier.
bool is_echo_reply(std::string_view packet, int socket_type, bool is_ipv6, std::string_view request) {
    constexpr size_t SEQUENCE_OFFSET = 6;
    if (socket_type == SOCK_RAW && !is_ipv6 && !packet.empty())
        packet.remove_prefix(std::min(packet.size(), size_t{4} * (static_cast<uint8_t>(packet[0]) & 15U)));
    return packet.size() >= request.size() &&
           static_cast<uint8_t>(packet[0]) == (is_ipv6 ? ICMP6_ECHO_REPLY : ICMP_ECHOREPLY) &&
           packet.substr(SEQUENCE_OFFSET, 2) == request.substr(SEQUENCE_OFFSET, 2);
}

}  // namespace

Result<std::string> probe_ping(Clock& clock, const std::string& host, int64_t timeout_ms, const AddressCheck& admit) {
    const int type = may_use_icmp(SOCK_DGRAM) ? SOCK_DGRAM : SOCK_RAW;
    if (!may_use_icmp(type))
        return make_error(Code::unavailable,
                          "ICMP is not permitted here: it needs CAP_NET_RAW or net.ipv4.ping_group_range");
    const int64_t deadline_ms = clock.monotonic_ms() + timeout_ms;
    const auto addresses = http::resolve(clock, host, 0, deadline_ms);
    if (!addresses.ok()) return addresses.error().message;
    const auto ipv4 = std::find_if(addresses->begin(), addresses->end(),
                                   [](const http::ResolvedAddress& one) { return one.address.ss_family == AF_INET; });
    const bool is_ipv6 = ipv4 == addresses->end();
    const http::ResolvedAddress& to = is_ipv6 ? addresses->front() : *ipv4;
    if (const Status allowed = admit ? admit(to.address) : Status(); !allowed.ok()) return allowed.error().message;
    const std::string request = echo_request(static_cast<uint16_t>(random_between(0, UINT16_MAX)), is_ipv6);
    const DatagramProbe probe{
        .timeout_ms = deadline_ms - clock.monotonic_ms(),
        .type = type,
        .protocol = is_ipv6 ? int{IPPROTO_ICMPV6} : int{IPPROTO_ICMP},
        .is_response = [&](std::string_view packet) { return is_echo_reply(packet, type, is_ipv6, request); }};
    const auto reply = probe_datagram_at(clock, to, probe, request);
    return reply.ok() ? std::string() : reply.error().message;
}

}  // namespace belfry::uptime
