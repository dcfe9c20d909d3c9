#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace belfry::http {

/// Which names a browser may have used to come here. A page of another site can make its own name point at 127.0.0.1
/// (DNS rebinding) and would then read everything a browser on this machine may read; its name is not in this list.
class HostPolicy {
  public:
    /// `names` are host names or addresses, without port.
    explicit HostPolicy(std::vector<std::string> names);

    /// Of a Host header: localhost, any literal IP address (an address cannot be rebound), this machine's own name (also
    /// with .local), or a configured one.
    [[nodiscard]] bool serves(std::string_view authority) const;

  private:
    std::vector<std::string> names_;
};

/// Does a Host header name this machine as only its own programs call it: localhost, an address of the loopback, none
/// (HTTP/1.0)? What a proxy passes on often keeps the name or address by which others came.
[[nodiscard]] bool names_loopback(std::string_view authority);

/// Does a Host header have a name without a domain, such as the name of a container or a Compose service?
[[nodiscard]] bool names_single_label(std::string_view authority);

/// Does an Origin header name the same site as Host? "null" never does.
[[nodiscard]] bool origin_fits(std::string_view origin, std::string_view authority);

}  // namespace belfry::http
