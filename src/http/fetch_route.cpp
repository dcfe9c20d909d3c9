// How a FetchConnection reaches its server: directly, or through a proxy.
#include "base/unix_socket.h"
#include "http/fetch.h"
#include "http/resolve.h"

#include <algorithm>

namespace belfry::http {
namespace {

// Behind a proxy, DNS queries for external names often get no response.
constexpr int64_t ADMISSION_LOOKUP_MS = 2'000;

}  // namespace

Status FetchConnection::open(Deadlines deadlines, bool needs_tunnel) {
    if (url_.scheme == "unix") {  // parse_url never yields this scheme, so no request can name a socket
        fd_ = TRY(connect_unix_socket(url_.path));
        return {};
    }
    const std::optional<OutboundProxy> proxy = TRY(select_proxy(proxy_options_, url_));
    const auto attempt = [&](bool is_proxied, Deadlines until) -> Status {
        Status done = is_proxied ? connect_through(*proxy, until.connect_ms, needs_tunnel)
                                 : connect(url_, until.connect_ms, true);
        if (done.ok() && url_.scheme == "https") {
            INVARIANT(tls_ != nullptr, "https needs its options");
            done = start_tls(*tls_, url_, until.handshake_ms);
        }
        if (!done.ok()) close();
        return done;
    };
    if (!proxy) return attempt(false, deadlines);
    if (!is_proxy_optional()) return attempt(true, deadlines);

    // A failed tunnel shows before the request is sent. For plain HTTP, the proxy's error page would look like a response
    // of the server, so the direct connection comes first.
    const bool proxy_first = was_proxied_.value_or(url_.scheme == "https");
    const int64_t halfway_ms = (clock_.monotonic_ms() + deadlines.connect_ms) / 2;
    const Status first = attempt(proxy_first, {halfway_ms, proxy_first ? halfway_ms : deadlines.handshake_ms});
    if (first.ok()) return {};
    const Status second = attempt(!proxy_first, deadlines);
    if (second.ok()) {
        was_proxied_ = !proxy_first;
        return {};
    }
    const Error& direct = (proxy_first ? second : first).error();
    const Error& proxied = (proxy_first ? first : second).error();
    if (direct.message == proxied.message) return direct;
    return make_error(direct.code, "{}; direct connection: {}", proxied.message, direct.message);
}

Status FetchConnection::connect_through(const OutboundProxy& proxy, int64_t deadline_ms, bool needs_tunnel) {
    if (admit_) {  // a name that only the proxy can resolve is left to the proxy's own policy
        const int64_t now_ms = clock_.monotonic_ms();
        const auto addresses =
            resolve(clock_, url_.host, url_.port, now_ms + std::min(ADMISSION_LOOKUP_MS, (deadline_ms - now_ms) / 2));
        if (addresses.ok())
            for (const ResolvedAddress& address : *addresses)
                TRY(admit_(address.address).context("{}", url_.authority()));
    }
    const bool is_configured = !proxy_options_.url.empty();  // otherwise the operator's environment names it
    TRY(connect(proxy.url, deadline_ms, is_configured).context("proxy"));
    if (proxy.url.scheme == "https") {
        TlsOptions options = is_configured ? tls_->options() : TlsOptions{};
        options.server_name.clear();
        options.adds_system_cas = true;
        TlsClient tls(std::move(options));
        TRY(start_tls(tls, proxy.url, deadline_ms).context("proxy"));
    }
    if (needs_tunnel || url_.scheme == "https")
        return open_tunnel(proxy, deadline_ms).context("proxy {}", proxy.url.authority());
    forwarding_proxy_ = proxy;
    return {};
}

}  // namespace belfry::http
