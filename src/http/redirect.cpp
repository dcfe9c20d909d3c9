#include "http/redirect.h"

#include "base/ascii.h"

#include <algorithm>

namespace belfry::http {
namespace {

std::string without_dot_segments(std::string_view path) {
    std::string out;
    for (size_t begin = 0; begin < path.size();) {
        const size_t end = std::min(path.find('/', begin + 1), path.size());
        const std::string_view segment = path.substr(begin, end - begin);
        if (segment == "/.." && !out.empty()) out.resize(out.rfind('/'));
        if (segment != "/." && segment != "/..")
            out += segment;
        else if (end == path.size())
            out += '/';
        begin = end;
    }
    return out.empty() ? "/" : out;
}

/// Servers send spaces and UTF-8 in Location, which a request line must not contain.
std::string escape_target(std::string_view target) {
    std::string out;
    for (const char c : target) {
        const auto byte = static_cast<unsigned char>(c);
        out += byte <= ' ' || byte >= 0x7f ? fmt::format("%{:02X}", byte) : std::string(1, c);
    }
    return out;
}

}  // namespace

bool is_redirect(const FetchResponse& response) {
    const int status = response.status;
    return (status == 301 || status == 302 || status == 303 || status == 307 || status == 308) &&
           !response.header("location").empty();
}

Result<Redirect> resolve_redirect(const Url& server, std::string_view target, std::string_view location) {
    Redirect out{.server = server};
    location = location.substr(0, location.find('#'));
    const size_t colon = location.find_first_of(":/?");
    if (colon != std::string_view::npos && location[colon] == ':') {
        out.server.scheme = lower(location.substr(0, colon));
        location.remove_prefix(colon + 1);
        if (!location.starts_with("//")) return make_error(Code::invalid, "the redirect is not to an HTTP URL");
    }
    if (location.starts_with("//")) {
        const size_t end = std::min(location.find_first_of("/?", 2), location.size());
        out.server = TRY(parse_url(fmt::format("{}:{}", out.server.scheme, location.substr(0, end))));
        location.remove_prefix(end);
        target = "/";
    }
    const std::string_view base = target.substr(0, target.find('?'));
    const size_t query = std::min(location.find('?'), location.size());
    std::string path(location.substr(0, query));
    if (!path.starts_with('/')) path.insert(0, path.empty() ? base : base.substr(0, base.rfind('/') + 1));
    out.target = escape_target(without_dot_segments(path).append(location.substr(query)));
    return out;
}

}  // namespace belfry::http
