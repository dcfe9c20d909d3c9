#include "cluster/links/node_address.h"

#include "http/resolve.h"

#include <ifaddrs.h>
#include <sys/socket.h>

namespace belfry::cluster {
namespace {

constexpr int64_t DNS_TIMEOUT_MS = 3'000;

bool is_dns_name(std::string_view host) {
    return !host.empty() && std::all_of(host.begin(), host.end(), [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '-' || c == '_';
    });
}

/// Lookups can be slower than the timeout for days, for example while the first name server is down. A retry then uses the
/// result of an earlier attempt. A longer timeout would delay the other nodes' lookups and the shutdown.
Result<std::vector<http::ResolvedAddress>> look_up(Clock& clock, const net::Address& address) {
    auto found = http::resolve(clock, address.host, address.port, clock.monotonic_ms() + DNS_TIMEOUT_MS);
    if (found.ok() || found.error().code != Code::timeout) return found;
    std::vector<http::ResolvedAddress> late = http::late_addresses(clock, address.host, address.port);
    if (late.empty()) return found;
    return late;
}

}  // namespace

Result<net::Address> parse_node_address(std::string_view text) {
    Result<net::Address> literal = net::Address::parse(text);
    const size_t colon = text.rfind(':');
    if (literal.ok() || colon == std::string_view::npos || !is_dns_name(text.substr(0, colon))) return literal;
    const Result<net::Address> port = net::Address::parse(text.substr(colon));
    if (!port.ok()) return literal;
    return net::Address{std::string(text.substr(0, colon)), port->port};
}

Result<std::vector<net::Address>> resolve_node_address(Clock& clock, const net::Address& address) {
    const auto found = TRY(look_up(clock, address));
    std::vector<net::Address> out;
    out.reserve(found.size());
    for (const http::ResolvedAddress& one : found)
        out.push_back(net::Address::of(reinterpret_cast<const sockaddr*>(&one.address)));
    if (out.empty()) return make_error(Code::unavailable, "{} has no IP address", address.host);
    return out;
}

bool is_local_address(const net::Address& address) {
    if (address.is_loopback()) return true;
    ifaddrs* interfaces = nullptr;
    if (::getifaddrs(&interfaces) != 0) return false;
    bool found = false;
    for (const ifaddrs* one = interfaces; one != nullptr && !found; one = one->ifa_next)
        found = one->ifa_addr != nullptr && net::Address::of(one->ifa_addr).host == address.host;
    ::freeifaddrs(interfaces);
    return found;
}

}  // namespace belfry::cluster
