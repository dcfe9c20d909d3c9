#include "uptime/http_probe.h"

#include "base/ascii.h"
#include "base/fiber_poll.h"
#include "base/text.h"
#include "base/version.h"
#include "codec/compress.h"
#include "http/origin_tenant.h"

#include <algorithm>
#include <cerrno>
#include <map>

namespace belfry::uptime {
namespace {

constexpr uint64_t BODY_BYTES_MAX = 64ULL << 20;
constexpr uint64_t CHECKED_BYTES_MAX = 4ULL << 20;
constexpr size_t SHORT_STREAM_BYTES = 16 << 10;

void add_default_header(http::FetchRequest& request, std::string_view name, std::string_view value) {
    if (std::none_of(request.headers.begin(), request.headers.end(),
                     [&](const auto& header) { return equals_ignoring_case(header.first, name); }))
        request.headers.emplace_back(name, value);
}

/// The cookies that one origin has set during a chain of redirects. Their attributes are ignored.
class RedirectCookies {
  public:
    void store(const http::FetchResponse& response) {
        for (const auto& [name, value] : response.headers) {
            if (name != "set-cookie") continue;
            const std::string pair = value.substr(0, value.find_first_of(";\r\n"));
            pairs_[pair.substr(0, pair.find('='))] = pair;
        }
    }
    void add_to(http::FetchRequest& request) const {
        std::string header;
        for (const auto& [name, pair] : pairs_)
            header.append(header.empty() ? "" : "; ").append(pair);
        if (!header.empty()) add_default_header(request, "Cookie", header);
    }

  private:
    std::map<std::string, std::string> pairs_;  // "name=value" by name
};

/// Patterns are UTF-8. Pages often declare a wrong charset, so the undecoded text counts too.
bool text_matches(const model::Pattern& pattern, const std::string& text, std::string_view content_type) {
    if (pattern.found_in(text)) return true;
    const std::string type = plain_content_type(content_type);
    const Result<std::string> decoded = decode_text(text, content_type_parameter(type, "charset"), OddBytes::keep);
    return decoded.ok() && *decoded != text && pattern.found_in(*decoded);
}

/// Server-sent events, or the video of a network camera.
bool is_endless(const http::FetchResponse& response) {
    const std::string type = plain_content_type(response.header("content-type"));
    return type.starts_with("text/event-stream") || type.starts_with("multipart/x-mixed-replace");
}

/// Object stores and CDNs serve precompressed pages even to clients that do not ask for them.
bool body_matches(const model::Pattern& pattern, const http::FetchResponse& response) {
    const auto coding = codec::coding_from_name(response.header("content-encoding")).value_or(codec::Coding::identity);
    const std::string_view type = response.header("content-type");
    if (coding == codec::Coding::identity) return text_matches(pattern, response.body, type);
    const auto plain =
        codec::decompress(coding, response.body, {.bytes_max = BODY_BYTES_MAX, .ratio_free_bytes = BODY_BYTES_MAX});
    return text_matches(pattern, plain.ok() ? *plain : response.body, type);
}

/// Keeps the body only for `pattern`, and stops a download after `CHECKED_BYTES_MAX`.
Result<http::FetchResponse> probe_exchange(Clock& clock,
                                           http::FetchConnection& connection,
                                           const std::optional<model::Pattern>& pattern,
                                           http::FetchRequest request,
                                           int64_t deadline_ms) {
    http::FetchResponse seen;
    uint64_t received_bytes = 0;
    bool is_stream = false;
    bool has_verdict = false;
    size_t searched_bytes = 0;
    // Searching a long stream after every chunk would take quadratic time.
    const auto stream_matches = [&](std::string_view part) {
        const size_t size = seen.body.size();
        if (size > SHORT_STREAM_BYTES && size < searched_bytes + searched_bytes / 8 && !pattern->found_in(part))
            return false;
        searched_bytes = size;
        return pattern->found_in(seen.body);
    };
    request.timeout_ms = request.connect_timeout_ms = deadline_ms - clock.monotonic_ms();
    request.check_head = [&](const http::FetchResponse& head) {
        seen = head;
        is_stream = is_endless(head);
        has_verdict = is_stream && !pattern;
        return has_verdict ? Status(make_error(Code::unavailable, "the stream is not read")) : Status();
    };
    request.receive = [&](std::string_view part) {
        if (pattern) seen.body += part;
        received_bytes += part.size();
        has_verdict = received_bytes >= (pattern && !is_stream ? BODY_BYTES_MAX : CHECKED_BYTES_MAX) ||
                      (is_stream && pattern && stream_matches(part));
        // A fast download never has to wait, so it yields to the other fibers here.
        if (fiber_poll(nullptr, 0, 0) < 0 && errno == ECANCELED) return false;
        return !has_verdict && clock.monotonic_ms() < deadline_ms;
    };
    Result<http::FetchResponse> response = connection.send(request);
    if (seen.status == 0) return response;
    if (is_stream && pattern && searched_bytes < seen.body.size() && pattern->found_in(seen.body)) return seen;
    if (clock.monotonic_ms() >= deadline_ms) return make_error(Code::timeout, "timed out reading the response");
    if (response.ok() || has_verdict) return seen;
    return response;
}

}  // namespace

Result<http::Redirect> parse_probe_url(const std::string& text) {
    const size_t query = std::min(text.find('?'), text.size());
    const http::Url url = TRY(http::parse_url(text.substr(0, query)));
    // parse_url drops a trailing slash, which can be significant.
    const std::string path = url.path + (url.path.empty() || text[query - 1] == '/' ? "/" : "") + text.substr(query);
    // Percent-encodes spaces and UTF-8, and removes a fragment.
    return http::resolve_redirect(url, "/", "//" + url.authority() + path);
}

Result<HttpOutcome> probe_http(Clock& clock, const HttpProbe& probe) {
    const int64_t deadline_ms = clock.monotonic_ms() + probe.timeout_ms;
    http::Redirect at = probe.url;
    int64_t expiry_ms = 0;
    std::map<std::string, RedirectCookies> cookies_by_origin;
    for (int redirects = 0; redirects <= http::REDIRECTS_MAX; ++redirects) {
        http::FetchRequest request{.target = at.target, .body_bytes_max = BODY_BYTES_MAX};
        // The configured headers can hold credentials.
        if (at.server.scheme == probe.url.server.scheme && at.server.authority() == probe.url.server.authority())
            request.headers = probe.headers;
        add_default_header(request, "User-Agent", fmt::format("Belfry/{}", VERSION));
        add_default_header(request, "Accept", "*/*");
        RedirectCookies& cookies = cookies_by_origin[at.server.scheme + "://" + at.server.authority()];
        cookies.add_to(request);
        if (probe.tenant) request = http::with_origin_tenant(std::move(request), at.server, *probe.tenant);
        http::FetchConnection connection(clock, at.server, probe.tls);
        connection.admit(probe.admit);
        const http::FetchResponse response =
            TRY(probe_exchange(clock, connection, probe.pattern, std::move(request), deadline_ms));
        if (const int64_t own_ms = connection.certificate_expiry_ms(); own_ms != 0)
            expiry_ms = expiry_ms == 0 ? own_ms : std::min(expiry_ms, own_ms);
        if (!probe.follows_redirects || !http::is_redirect(response))
            return HttpOutcome{response.status, !probe.pattern || body_matches(*probe.pattern, response), expiry_ms};
        cookies.store(response);
        at = TRY(http::resolve_redirect(at.server, at.target, response.header("location")));
    }
    return make_error(Code::unavailable, "more than {} redirects", http::REDIRECTS_MAX);
}

}  // namespace belfry::uptime
