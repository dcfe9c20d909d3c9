#pragma once

#include "base/clock.h"
#include "base/result.h"

#include <mutex>
#include <string>

namespace belfry::app {

/// Requests a URL periodically, so that an outside service (a dead man's switch) notices when the requests stop.
class OutgoingHeartbeat {
  public:
    /// `clock` outlives this. An empty URL turns the heartbeat off.
    OutgoingHeartbeat(Clock& clock, std::string url, int64_t interval_ms)
        : clock_(clock), url_(std::move(url)), interval_ms_(interval_ms) {}

    /// Gives up once `cancel_fd` is readable. One thread.
    void send_if_due(int cancel_fd);
    /// Why the last request failed, without the URL's secret path; empty if it succeeded. Any thread.
    [[nodiscard]] std::string problem() const;

  private:
    [[nodiscard]] Status send(int cancel_fd);

    Clock& clock_;
    const std::string url_;
    const int64_t interval_ms_;
    int64_t due_ms_ = 0;        // monotonic
    mutable std::mutex mutex_;  // guards problem_
    std::string problem_;
};

}  // namespace belfry::app
