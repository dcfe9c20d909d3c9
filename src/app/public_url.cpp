#include "app/public_url.h"

#include "app/node_name.h"
#include "base/ascii.h"
#include "http/host_policy.h"
#include "http/url_parts.h"
#include "net/wildcard.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <sys/socket.h>

namespace belfry::app {
namespace {

/// The kernel lists physical interfaces before the bridges and tunnels that are added later.
std::string first_interface_address() {
    ifaddrs* all = nullptr;
    if (::getifaddrs(&all) != 0) return "";
    std::string out;
    for (const ifaddrs* one = all; one != nullptr && out.empty(); one = one->ifa_next) {
        const bool is_usable = (one->ifa_flags & IFF_RUNNING) != 0 && (one->ifa_flags & IFF_LOOPBACK) == 0;
        if (is_usable && one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_INET)
            out = net::Address::of(one->ifa_addr).host;
    }
    ::freeifaddrs(all);
    return out;
}

std::string public_host(const config::Config& config, const net::Address& bound) {
    if (bound.is_loopback()) return bound.host;
    for (const std::string& host : config.http.hosts)
        if (!http::names_loopback(host)) return host;
    if (!net::is_wildcard(bound)) return bound.host;
    // Other machines often cannot resolve a host name without a domain.
    std::string name = node_name();
    if (name.find('.') != std::string::npos && !name.ends_with(".localdomain")) return name;
    const std::string address = first_interface_address();
    return address.empty() ? name : address;
}

}  // namespace

Result<std::string> configured_public_url(const config::Config& config) {
    for (const std::string* set :
         {&config.server.public_url, &config.notify.external_url, &config.rules.external_url}) {
        std::string url(trim_blanks(*set));
        if (url.empty()) continue;
        if (url.find("://") == std::string::npos)
            url.insert(0, config.server.tls_certificate.empty() ? "http://" : "https://");
        const size_t scheme_end = url.find("://");
        url.replace(0, scheme_end, lower(url.substr(0, scheme_end)));
        url.erase(url.find_last_not_of('/') + 1);
        if (http::parse_url(url).ok() && url.find_first_of(" ?#") == std::string::npos) return url;
        if (set == &config.server.public_url)  // the older keys accept any string
            return make_error(Code::invalid,
                              "server.public_url must be a URL such as https://belfry.example.org, not {}", *set);
    }
    return std::string();
}

std::string default_public_url(const config::Config& config, const net::Address& bound) {
    const bool has_tls =
        !config.server.tls_certificate.empty() && !bound.is_loopback();  // loopback also serves plain HTTP
    const http::Url url{
        .scheme = has_tls ? "https" : "http", .host = public_host(config, bound), .port = bound.port, .path = {}};
    return url.scheme + "://" + url.authority();
}

}  // namespace belfry::app
