#pragma once

#include "app/cli/history/progress.h"
#include "app/cli/remote.h"

#include <functional>

namespace belfry::app {

/// Repeats `attempt` with exponential backoff while it fails with `try_again`, for up to ten minutes.
[[nodiscard]] Status retry_transient(Progress& progress, const std::function<Status()>& attempt);

/// Like `answer_error`, but `try_again` for backpressure and for a proxy whose backend is down.
[[nodiscard]] Error response_error(const http::ClientResponse& response);

/// Retries writes under backpressure. Once the server has answered, it also waits for a restart. Both arguments outlive the result.
[[nodiscard]] Remote with_retries(const Remote& remote, Progress& progress);

}  // namespace belfry::app
