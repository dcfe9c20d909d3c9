#pragma once

#include "table/column.h"

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <tuple>

namespace belfry::capture {

/// Pairs the server's and the client's side of local requests, which arrive in either order. Another connection can reuse a client's
/// endpoint, so a pair may have a neighboring request's duration; the counts stay exact. One thread.
class RequestPairs {
  public:
    using EndpointKey = std::tuple<table::Uint128, uint16_t, uint64_t>;  // address, port, network namespace
    struct Side {
        std::string server;  // its service; empty if the client's side does not show it
        bool is_client = false;
        bool failed = false;
        int64_t duration_ns = 0;
        int64_t added_ms = 0;
    };

    /// Returns the duration of the other side if that is waiting. Otherwise this side waits, provided that its server is known.
    std::optional<int64_t> add(const EndpointKey& client, Side side);
    /// Removes the sides that have waited for `WAIT_MS`, and reports those of servers.
    void expire(int64_t now_ms, const std::function<void(const Side&)>& on_unpaired);

    static constexpr int64_t WAIT_MS = 5000;
    static constexpr size_t WAITING_MAX = 65'536;

  private:
    std::map<EndpointKey, std::list<Side>> waiting_;  // oldest first
    size_t count_ = 0;
};

}  // namespace belfry::capture
