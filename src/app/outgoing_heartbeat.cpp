#include "app/outgoing_heartbeat.h"

#include "http/redirect.h"

namespace belfry::app {

Status OutgoingHeartbeat::send(int cancel_fd) {
    http::Redirect next = TRY(http::resolve_redirect({}, "/", url_));
    for (int redirects = 0;; ++redirects) {
        http::FetchConnection connection(clock_, next.server, http::ConnectionOptions{}, cancel_fd);
        const http::FetchResponse response = TRY(connection.send({.target = next.target, .body_bytes_max = 1 << 20}));
        if (response.status / 100 == 2) return {};
        if (!http::is_redirect(response) || redirects == http::REDIRECTS_MAX)
            return make_error(Code::unavailable, "{} responds with HTTP {}", next.server.authority(), response.status);
        next = TRY(http::resolve_redirect(next.server, next.target, response.header("location")));
    }
}

void OutgoingHeartbeat::send_if_due(int cancel_fd) {
    if (url_.empty() || clock_.monotonic_ms() < due_ms_) return;
    due_ms_ = clock_.monotonic_ms() + interval_ms_;
    const Status sent = send(cancel_fd);
    const std::lock_guard lock(mutex_);
    problem_ = sent.ok() ? "" : sent.error().message;
}

std::string OutgoingHeartbeat::problem() const {
    const std::lock_guard lock(mutex_);
    return problem_;
}

}  // namespace belfry::app
