#include "capture/endpoint.h"

#include <algorithm>

#include <arpa/inet.h>

namespace belfry::capture {

Endpoint normalized(const Endpoint& endpoint) {
    constexpr std::array<uint8_t, 12> MAPPED_PREFIX = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    const bool is_ipv6 = endpoint.family == AF_INET6;
    if (!is_ipv6 && endpoint.family != AF_INET) return {.family = endpoint.family};
    if (is_ipv6 && !std::equal(MAPPED_PREFIX.begin(), MAPPED_PREFIX.end(), endpoint.address.begin())) return endpoint;
    Endpoint out{.family = AF_INET, .port = endpoint.port};
    std::copy_n(endpoint.address.begin() + (is_ipv6 ? MAPPED_PREFIX.size() : 0), 4, out.address.begin());
    return out;
}

std::string address_text(const Endpoint& endpoint) {
    if (endpoint.family == AF_UNIX) return "unix";
    const Endpoint plain = normalized(endpoint);
    char text[INET6_ADDRSTRLEN];
    return ::inet_ntop(plain.family, plain.address.data(), text, sizeof text) != nullptr ? text : "-";
}

bool is_loopback(const Endpoint& endpoint) {
    constexpr std::array<uint8_t, 16> IPV6_LOOPBACK = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    return endpoint.family == AF_INET ? endpoint.address[0] == 127 : endpoint.address == IPV6_LOOPBACK;
}

}  // namespace belfry::capture
