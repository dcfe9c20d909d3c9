#include "http/host_policy.h"

#include "base/ascii.h"
#include "net/address.h"

#include <unistd.h>

namespace belfry::http {
namespace {

/// "[::1]:2353" -> "::1"; "host:80" -> "host".
std::string_view host_of(std::string_view authority) {
    if (authority.starts_with('[')) {
        const size_t end = authority.find(']');
        return end == std::string_view::npos ? std::string_view() : authority.substr(1, end - 1);
    }
    return authority.substr(0, authority.find(':'));
}

std::string_view without_default_port(std::string_view authority, std::string_view port) {
    return authority.ends_with(port) ? authority.substr(0, authority.size() - port.size()) : authority;
}

}  // namespace

HostPolicy::HostPolicy(std::vector<std::string> names) : names_(std::move(names)) {
    char own[256] = "";
    if (::gethostname(own, sizeof own - 1) != 0 || *own == '\0') return;
    const std::string name = own;
    names_.push_back(name.substr(0, name.find('.')) + ".local");
    names_.push_back(name);
}

bool HostPolicy::serves(std::string_view authority) const {
    std::string_view host = host_of(authority);
    if (host.empty()) return false;
    if (net::is_ip_literal(host)) return true;
    if (host.ends_with('.')) host.remove_suffix(1);  // the fully qualified form of the same name
    if (equals_ignoring_case(host, "localhost")) return true;
    return std::any_of(names_.begin(), names_.end(),
                       [&](const std::string& name) { return equals_ignoring_case(host, name); });
}

bool names_loopback(std::string_view authority) {
    std::string_view host = host_of(authority);
    if (host.ends_with('.')) host.remove_suffix(1);
    // 0.0.0.0 and [::] lead to the loopback, too
    return authority.empty() || equals_ignoring_case(host, "localhost") || net::is_loopback_host(host) ||
           host == "0.0.0.0" || host == "::";
}

bool names_single_label(std::string_view authority) {
    const std::string_view host = host_of(authority);
    return !host.empty() && host.find('.') == std::string_view::npos;
}

bool origin_fits(std::string_view origin, std::string_view authority) {
    for (const auto& [scheme, port] :
         {std::pair<std::string_view, std::string_view>{"http://", ":80"}, {"https://", ":443"}}) {
        if (!origin.starts_with(scheme)) continue;
        origin.remove_prefix(scheme.size());
        return equals_ignoring_case(without_default_port(origin, port), without_default_port(authority, port));
    }
    return false;
}

}  // namespace belfry::http
