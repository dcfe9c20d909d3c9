#pragma once

#include "http/job.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace belfry::http {

/// A response body that waits for data, possibly forever. Store it in `Response::more`. The server polls it on a worker, and
/// holds no worker between two polls. One thread at a time.
struct LiveBody {
    /// Appends the available data, and returns false at the end of the body. After a call that appends nothing, the server
    /// waits for `idle_ms`.
    std::function<bool(std::string& out)> poll;
    /// Appends the end of a body that the server has to abort, and tells the client why.
    std::function<void(const Error& reason, std::string& out)> abort;
    int64_t idle_ms = 0;

    // set by the dispatcher
    std::string tenant = {};
    std::shared_ptr<const std::atomic<bool>> disconnected = {};
    std::function<bool()> is_still_allowed = {};

    Result<bool> operator()(std::string& out) const { return poll(out); }
};

/// Polls the live body of a job. Nothing: it has no data yet, and the job is to be deferred.
[[nodiscard]] std::optional<Reply> next_live_part(Job& job, bool draining);

}  // namespace belfry::http
