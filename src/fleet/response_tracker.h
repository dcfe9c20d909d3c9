#pragma once

#include "fleet/chunk_queue.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace belfry::fleet {

/// Turns the chunks from all routes into exactly one response for each expected node. An agent that has just moved to another
/// cluster node is asked on two routes, and the first one that delivers bytes wins. One thread.
class ResponseTracker {
  public:
    /// An agent's route is not known in advance.
    void expect_node(const NodeResponse& node, std::optional<uint32_t> route = std::nullopt);
    void expect_relay(uint32_t route) { pending_relays_.insert(route); }

    /// A route's first entries include an empty chunk for each of its agents. A chunk without an ID ends the route. Returns
    /// the chunks for `ResponseStream::next`.
    [[nodiscard]] std::vector<NodeResponse> accept(std::vector<ChunkQueue::Entry> entries);
    [[nodiscard]] bool finished() const { return open_.empty(); }

  private:
    struct OpenNode {
        std::string name;
        bool is_known_silent = false;
        std::set<uint32_t> routes;  // that may still deliver its response
        bool has_bytes = false;
        Error failure{Code::unavailable, "it is not connected"};
    };

    void accept_chunk(uint32_t route, NodeResponse chunk, std::vector<NodeResponse>& out);

    std::map<std::string, OpenNode> open_;  // by ID
    std::set<uint32_t> pending_relays_;     // they have not listed their agents yet
    std::set<uint32_t> ended_routes_;
    std::vector<NodeResponse> first_chunks_;
};

}  // namespace belfry::fleet
