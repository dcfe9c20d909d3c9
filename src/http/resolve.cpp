#include "http/resolve.h"

#include "http/resolver.h"

#include <netdb.h>
#include <netinet/in.h>

#include <cstddef>
#include <cstring>

namespace belfry::http {
namespace {

Result<Resolver::Addresses> system_lookup(const std::string& host, int flags) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = flags;
    addrinfo* first = nullptr;
    if (const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &first); error != 0)
        return make_error(Code::unavailable, "{}: {}", host, ::gai_strerror(error));
    Resolver::Addresses out;
    for (const addrinfo* a = first; a != nullptr; a = a->ai_next) {
        ResolvedAddress address;
        std::memcpy(&address.address, a->ai_addr, a->ai_addrlen);
        address.size = a->ai_addrlen;
        out.push_back(address);
    }
    ::freeaddrinfo(first);
    return out;
}

Resolver& system_resolver() {
    // Never destroyed, because an abandoned check may use it while the process exits.
    static auto* resolver = new Resolver([](const std::string& host) { return system_lookup(host, AI_ADDRCONFIG); });
    return *resolver;
}

Resolver::Addresses with_port(Resolver::Addresses addresses, int port) {
    static_assert(offsetof(sockaddr_in, sin_port) == offsetof(sockaddr_in6, sin6_port));
    const in_port_t encoded = htons(static_cast<uint16_t>(port));
    for (ResolvedAddress& one : addresses)
        std::memcpy(reinterpret_cast<char*>(&one.address) + offsetof(sockaddr_in, sin_port), &encoded, sizeof encoded);
    return addresses;
}

}  // namespace

Result<std::vector<ResolvedAddress>> resolve(Clock& clock,
                                             const std::string& host,
                                             int port,
                                             int64_t deadline_monotonic_ms) {
    if (const auto literal = system_lookup(host, AI_NUMERICHOST); literal.ok()) return with_port(*literal, port);
    return with_port(TRY(system_resolver().resolve(clock, host, deadline_monotonic_ms)), port);
}

std::vector<ResolvedAddress> late_addresses(Clock& clock, const std::string& host, int port) {
    return with_port(system_resolver().late_result(clock, host), port);
}

}  // namespace belfry::http
