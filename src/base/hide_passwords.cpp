#include "base/hide_passwords.h"

#include <algorithm>

namespace belfry {
namespace {

/// Whether `host:port` has something other than a number after its colon.
bool has_invalid_port(std::string_view authority) {
    const size_t colon = authority.find(':');
    if (colon == authority.npos || authority.starts_with('[')) return false;
    return colon + 1 == authority.size() || authority.find_first_not_of("0123456789", colon + 1) != authority.npos;
}

}  // namespace

std::string hide_url_passwords(std::string_view text) {
    constexpr std::string_view SCHEME_END = "://";
    constexpr std::string_view HIDDEN = "***";
    // An authority ends at one of these (RFC 3986); the others are what surrounds a URL in a text.
    constexpr std::string_view AUTHORITY_END = "/?# \t\r\n\"'<>`";
    constexpr std::string_view URL_END = AUTHORITY_END.substr(3);
    std::string out;
    while (true) {
        const size_t scheme = text.find(SCHEME_END);
        if (scheme == std::string_view::npos) break;
        const size_t start = scheme + SCHEME_END.size();
        size_t end = std::min(text.find_first_of(AUTHORITY_END, start), text.size());
        // An unescaped `/`, `?` or `#` in a password ends the authority early, and leaves what looks like an invalid port.
        if (const std::string_view head = text.substr(start, end - start);
            head.find('@') == head.npos && has_invalid_port(head))
            end = std::min(text.find_first_of(URL_END, end), text.size());
        const std::string_view authority = text.substr(start, end - start);
        out += text.substr(0, start);
        const size_t at = authority.rfind('@');
        if (at == std::string_view::npos) {
            out += authority;
        } else {
            const size_t colon = authority.substr(0, at).find(':');
            if (colon != std::string_view::npos) out += authority.substr(0, colon + 1);
            out += HIDDEN;
            out += authority.substr(at);
        }
        text.remove_prefix(end);
    }
    out += text;
    return out;
}

}  // namespace belfry
