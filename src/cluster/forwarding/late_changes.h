#pragma once

#include "base/result.h"
#include "cluster/links/links.h"
#include "http/router.h"

#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <string>

namespace belfry::cluster {

/// Keeps a proxied change that a follower has reported as failed from starting after its retry. The leader starts a change only
/// if the follower confirms that it is still waiting. Any thread.
class LateChangeFence {
  public:
    /// `links` outlives this.
    explicit LateChangeFence(Links& links);
    ~LateChangeFence();
    LateChangeFence(const LateChangeFence&) = delete;
    LateChangeFence& operator=(const LateChangeFence&) = delete;

    /// On a follower: gives `request` a ticket that is valid until `send` returns.
    [[nodiscard]] Result<std::string> await(http::Request& request, const std::function<Result<std::string>()>& send);
    /// On the leader: records the follower that has sent `request`.
    static void set_sender(http::Request& request, NodeId follower);
    /// The route's handler as the leader runs it.
    [[nodiscard]] http::Handler wrap(const http::Route& route);

  private:
    [[nodiscard]] http::Response run_if_awaited(const http::Handler& handler, const http::Request& request);

    Links& links_;
    std::mutex mutex_;     // guards all below
    int64_t next_number_;  // starts at random, so that a restart invalidates the tickets
    std::set<std::string> tickets_;
};

}  // namespace belfry::cluster
