#pragma once

#include "http/fwd.h"
#include "http/message.h"
#include "net/loop.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::http {

struct Route;

// A handler that has to wait for something returns `defer(...)` instead of blocking its worker. The server that holds the
// client's connection keeps the request and calls the handler again later. The instruction travels in a response header,
// so that it also works when a follower proxies the request to the leader.

struct Deferral {
    int64_t retry_ms = 0;    // until the next attempt
    int64_t timeout_ms = 0;  // counted from the first attempt
    uint64_t ticket = 0;     // the next attempt finds it with `deferral_ticket`
};
/// The client gets `fallback` after the timeout, at shutdown, or when too many requests are deferred.
[[nodiscard]] Response defer(Response fallback, const Deferral& deferral);
/// Nothing on the first attempt.
[[nodiscard]] std::optional<uint64_t> deferral_ticket(const Request& request);

/// A request between two attempts.
struct DeferredRequest {
    Request request;
    const Route* route = nullptr;
    int64_t first_attempt_ms = 0;  // monotonic
    int64_t retry_ms = 0;
};
/// Removes the instruction from a handler's response, and prepares `request` for the next attempt.
[[nodiscard]] std::optional<Deferral> take_deferral(Response& response, Request& request);

/// Holds deferred jobs until they are due, then submits them to the workers again. Loop thread only.
class DeferredJobs {
  public:
    /// Both outlive this.
    DeferredJobs(net::Loop& loop, Front& front);
    ~DeferredJobs();
    DeferredJobs(const DeferredJobs&) = delete;
    DeferredJobs& operator=(const DeferredJobs&) = delete;

    void add(std::unique_ptr<Job> job);

  private:
    void submit_due();
    void arm();

    net::Loop& loop_;
    Front& front_;
    std::multimap<int64_t, std::unique_ptr<Job>> jobs_;  // by the loop's time at which they are due
    std::unique_ptr<net::Timer> timer_;
};

}  // namespace belfry::http
