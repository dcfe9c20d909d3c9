#pragma once

#include "base/clock.h"
#include "cluster/forwarding/forwarded_request.h"
#include "cluster/forwarding/late_changes.h"
#include "cluster/forwarding/retry_responses.h"
#include "cluster/links/links.h"
#include "http/router.h"

#include <any>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace belfry::cluster {

/// Does every request of this route belong to the node that leads? What writes does.
[[nodiscard]] bool runs_at_leader(const http::Route& route);

/// Requests that this node got and the leader has to answer, and the other way round. Who asks, and whether he may, was
/// found out where the request came in. Any thread.
class LeaderProxy {
  public:
    struct Leader {
        NodeId node = 0;        // 0: none is known
        bool here = false;      // this node leads and takes writes
        bool has_lease = true;  // no other node can have been elected
    };
    struct Parts {
        Clock& clock;  // outlives this
        Links& links;  // outlives this
        std::function<Leader()> leader;
        /// The end of each of Belfry's topics, and waiting (not for long) until this node's stores have come that far.
        std::function<std::vector<uint64_t>()> ends;
        std::function<void(const std::vector<uint64_t>&)> wait_for;
        /// Called before this node answers a read. False: the response may be stale. May be null.
        std::function<bool()> before_read = {};
        bool has_shards = false;
    };
    explicit LeaderProxy(Parts parts) : parts_(std::move(parts)) {}
    /// Answers no more requests of other nodes.
    ~LeaderProxy();
    LeaderProxy(const LeaderProxy&) = delete;
    LeaderProxy& operator=(const LeaderProxy&) = delete;

    /// What stands in place of the route's handler.
    [[nodiscard]] http::Handler wrap(const http::Route& route);
    /// From now on requests of other nodes are answered, by the handlers as they are; the router outlives this.
    void serve_forwarded(const http::Router& router);

    /// A header of an answer 503: this node's route has no engine behind it, the leader's has.
    static constexpr std::string_view NOT_HERE = NOT_HERE_HEADER;
    static constexpr int64_t ANSWER_MS = 40'000;   // writers that wait for room do it for 30 s
    static constexpr int64_t UPLOAD_MS = 600'000;  // a long body of which nothing came for so long has ended
    static constexpr size_t ANSWER_BYTES_MAX = 256UL << 20;

  private:
    /// The response has `NOT_HERE` if the request was not carried out and is likely to succeed in a moment.
    [[nodiscard]] http::Response run_at_leader(const std::string& pattern,
                                               const http::Handler& inner,
                                               const http::Request& request,
                                               bool changes);
    [[nodiscard]] http::Response forward(const std::string& pattern,
                                         NodeId leader,
                                         const http::Request& request,
                                         bool changes);
    [[nodiscard]] Result<std::string> answer(NodeId from, std::string_view bytes);
    [[nodiscard]] http::Response run(const http::Handler& handler, NodeId from, ForwardedRequest& passed);

    struct Upload {
        std::any memory;  // of the route's handler
        int64_t used_ms = 0;
    };
    const Parts parts_;
    LateChangeFence fence_{parts_.links};
    std::map<std::pair<std::string, std::string>, const http::Route*> routes_;  // by method and pattern; filled once
    std::atomic<uint64_t> next_upload_ = 1;
    std::mutex mutex_;  // guards uploads_
    std::map<std::pair<NodeId, uint64_t>, std::shared_ptr<Upload>> uploads_;
};

}  // namespace belfry::cluster
