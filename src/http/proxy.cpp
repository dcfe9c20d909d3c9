#include "http/proxy.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/number.h"
#include "http/url.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

namespace belfry::http {
namespace {

constexpr std::string_view NEVER_PROXIED = "localhost,127.0.0.0/8,::1,0.0.0.0,::";
constexpr uint64_t IPV6_BITS = 128;
constexpr uint64_t IPV4_BITS = 32;

/// IPv4 is mapped into IPv6.
std::optional<std::array<uint8_t, 16>> ip_bytes(std::string_view text) {
    const std::string mapped = (text.find(':') == std::string_view::npos ? "::ffff:" : "") + std::string(text);
    std::array<uint8_t, 16> out{};
    if (text.find_first_of(".:") == std::string_view::npos || ::inet_pton(AF_INET6, mapped.c_str(), out.data()) != 1)
        return std::nullopt;
    return out;
}

bool is_in_cidr(std::string_view host, std::string_view cidr) {
    const size_t slash = cidr.find('/');
    const auto address = ip_bytes(host);
    const auto network = ip_bytes(cidr.substr(0, slash));
    const std::optional<uint64_t> prefix = parse_uint(cidr.substr(slash + 1));
    const uint64_t width = cidr.find(':') == std::string_view::npos ? IPV4_BITS : IPV6_BITS;
    if (!address || !network || !prefix || *prefix > width) return false;
    for (uint64_t bit = 0; bit < IPV6_BITS - width + *prefix; ++bit)
        if ((((*address)[bit / 8] ^ (*network)[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
    return true;
}

bool matches_no_proxy_entry(std::string_view entry, std::string_view host, int port) {
    if (entry == "*") return true;
    if (entry.find('/') != std::string_view::npos) return is_in_cidr(host, entry);
    if (const size_t colon = entry.rfind(':'); colon != entry.npos && !entry.ends_with(']') && !ip_bytes(entry)) {
        if (parse_int(entry.substr(colon + 1)) != port) return false;
        entry = entry.substr(0, colon);
    }
    if (entry.starts_with('[') && entry.ends_with(']')) entry = entry.substr(1, entry.size() - 2);
    if (const auto address = ip_bytes(host)) return address == ip_bytes(entry);
    if (entry.starts_with("*.")) entry.remove_prefix(1);
    if (entry.ends_with('.')) entry.remove_suffix(1);
    if (entry.empty() || !host.ends_with(entry)) return false;
    return entry.front() == '.' || host == entry || host[host.size() - entry.size() - 1] == '.';
}

}  // namespace

Result<OutboundProxy> parse_proxy_url(std::string_view text) {
    text = trim_blanks(text);
    std::string scheme = "http";
    if (const size_t end = text.find("://"); end != std::string_view::npos) {
        scheme = lower(text.substr(0, end));
        text.remove_prefix(end + 3);
    }
    if (scheme != "http" && scheme != "https")
        return make_error(Code::invalid, "only http:// and https:// proxies are supported");
    OutboundProxy out;
    if (const size_t sign = text.rfind('@'); sign != std::string_view::npos) {
        std::string login(text.substr(0, sign));
        if (login.find(':') == std::string::npos) login += ':';
        const Result<std::string> decoded = percent_decode(login, false);
        out.authorization = "Basic " + encode_base64(decoded.ok() ? *decoded : login);
        text.remove_prefix(sign + 1);
    }
    Result<Url> url = parse_url(fmt::format("{}://{}", scheme, text));
    if (!url.ok()) return make_error(Code::invalid, "not a URL like http://proxy.example.com:3128");
    out.url = *std::move(url);
    return out;
}

bool matches_no_proxy(std::string_view list, const Url& target) {
    std::string host = lower(target.host);
    if (host.ends_with('.')) host.pop_back();
    while (!list.empty()) {
        const size_t end = std::min(list.find_first_of(",; \t\r\n"), list.size());
        if (matches_no_proxy_entry(lower(list.substr(0, end)), host, target.port)) return true;
        list.remove_prefix(std::min(end + 1, list.size()));
    }
    return false;
}

Result<std::optional<OutboundProxy>> select_proxy(const ProxyOptions& options,
                                                  const Url& target,
                                                  const std::function<const char*(const char*)>& environment) {
    const auto variable = [&](const std::string& name) -> std::string {
        for (const std::string& spelling : {name, lower(name)})
            if (const char* value = environment(spelling.c_str()); value != nullptr && *value != '\0') return value;
        return "";
    };
    std::string source = "proxy_url";
    std::string url = options.url;
    std::string exceptions = options.no_proxy;
    if (url.empty() && options.environment != ProxyEnvironment::ignored) {
        source = upper(target.scheme) + "_PROXY";
        url = variable(source);
        exceptions += fmt::format(",{},{}", NEVER_PROXIED, variable("NO_PROXY"));
    }
    if (url.empty() || matches_no_proxy(exceptions, target)) return std::optional<OutboundProxy>();
    OutboundProxy proxy = TRY(parse_proxy_url(url).context("{}", source));
    return std::optional(std::move(proxy));
}

}  // namespace belfry::http
