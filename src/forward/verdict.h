#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::forward {

/// What a sender does with a request after the response.
enum class Verdict : uint8_t { taken, dropped, split, again };

/// A proxy's error page or login page. No ingestion endpoint responds with one.
[[nodiscard]] constexpr bool is_web_page(std::string_view body) {
    const size_t begin = body.find_first_not_of(" \t\r\n");
    return begin != body.npos && body[begin] == '<' &&
           (body.find("<html") != body.npos || body.find("<HTML") != body.npos);
}

/// How Belfry and Go's HTTP server reject plain HTTP on a TLS port, both with status 400.
[[nodiscard]] constexpr bool asks_for_tls(std::string_view body) {
    return body.find(": use https:// in") != body.npos ||
           body.starts_with("Client sent an HTTP request to an HTTPS server");
}

/// How Prometheus rejects a whole remote write request, with status 400, because of one sample's timestamp.
[[nodiscard]] constexpr bool rejects_all_for_one_sample(std::string_view body) {
    return body.starts_with("out of order sample") || body.starts_with("out of bounds") ||
           body.starts_with("duplicate sample for timestamp") || body.starts_with("too old sample");
}

/// Only a response about the content justifies dropping it. Authentication and routing errors, including redirects, end
/// when an operator corrects the key, the URL or the proxy, so the data waits. Nor does a foreign response (server_check.h) settle
/// a request, although its 413 asks for smaller ones.
[[nodiscard]] constexpr Verdict judge(int status, std::string_view body = {}, bool is_foreign = false) {
    if (status == 413) return Verdict::split;
    if (is_foreign || is_web_page(body) || asks_for_tls(body)) return Verdict::again;
    if (status / 100 == 2) return Verdict::taken;
    // Thanos answers out-of-order samples with 409, and Monasca invalid metrics with 422.
    return status == 400 || status == 409 || status == 422 ? Verdict::dropped : Verdict::again;
}

}  // namespace belfry::forward
