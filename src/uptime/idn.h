#pragma once

#include <string>
#include <string_view>

namespace belfry::uptime {

/// Encodes the non-ASCII labels of a host name in Punycode (RFC 3492): "Bücher.example" becomes "xn--bcher-kva.example".
/// Capitals of Latin-1, Greek and Cyrillic are lowercased; the name is not normalized otherwise.
[[nodiscard]] std::string ascii_host(std::string_view host);

}  // namespace belfry::uptime
