#include "app/cli/history/retry.h"

#include "base/backoff.h"
#include "base/duration.h"

#include <thread>

namespace belfry::app {

Status retry_transient(Progress& progress, const std::function<Status()>& attempt) {
    constexpr int64_t GIVE_UP_MS = 600'000;
    Backoff backoff(500, 30'000);
    while (true) {
        Status done = attempt();
        if (done.ok() || done.error().code != Code::try_again) return done;
        const int64_t now_ms = system_clock().monotonic_ms();
        const int64_t pause_ms = backoff.failed(now_ms, done.error().message);
        if (now_ms - backoff.since_ms() > GIVE_UP_MS) return Error{Code::unavailable, backoff.error()};
        progress.note(fmt::format("{}; retrying in {}", backoff.error(), format_duration_ms(pause_ms)));
        std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
    }
}

Error response_error(const http::ClientResponse& response) {
    Error out = answer_error(response);
    if (const auto json = JsonView::parse(response.body); json.ok())
        out.message = json->string_or("message", out.message);  // OTLP
    const bool has_retry_after = std::any_of(response.headers.begin(), response.headers.end(),
                                             [](const auto& header) { return header.first == "retry-after"; });
    if (has_retry_after || (response.status >= 502 && response.status <= 504)) out.code = Code::try_again;
    return out;
}

Remote with_retries(const Remote& remote, Progress& progress) {
    auto send = [&remote, &progress,
                 has_answered = false](const http::ClientRequest& request) mutable -> Result<http::ClientResponse> {
        http::ClientResponse out;
        const auto attempt = [&]() -> Status {
            auto response = remote.send(request);
            if (!response.ok())
                return has_answered ? Error{Code::try_again, response.error().message} : response.error();
            has_answered = true;
            out = *std::move(response);
            if (out.status / 100 == 2) return {};
            const Error error = response_error(out);
            return error.code == Code::try_again ? error : Status();
        };
        TRY(retry_transient(progress, attempt));
        return out;
    };
    return {remote.url(), send};
}

}  // namespace belfry::app
