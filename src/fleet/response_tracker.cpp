#include "fleet/response_tracker.h"

#include "fleet/stats.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace belfry::fleet {

void ResponseTracker::expect_node(const NodeResponse& node, std::optional<uint32_t> route) {
    OpenNode& added = open_[node.id] = {.name = node.name, .is_known_silent = node.is_known_silent};
    if (route) added.routes.insert(*route);
    first_chunks_.emplace_back(node).is_last = false;
}

void ResponseTracker::accept_chunk(uint32_t route, NodeResponse chunk, std::vector<NodeResponse>& out) {
    const auto found = open_.find(chunk.id);
    if (found == open_.end()) return;
    OpenNode& node = found->second;
    if (node.has_bytes && !node.routes.contains(route)) return;
    if (!chunk.body.ok()) {
        node.routes.erase(route);
        node.failure = chunk.body.error();
    } else if (chunk.body->empty() && !chunk.is_last) {
        node.routes.insert(route);
    } else {
        node.routes = {route};
        node.has_bytes = true;
        out.push_back({chunk.id, node.name, std::move(chunk.body), node.is_known_silent, chunk.is_last});
        if (chunk.is_last) open_.erase(found);
    }
}

std::vector<NodeResponse> ResponseTracker::accept(std::vector<ChunkQueue::Entry> entries) {
    std::vector<NodeResponse> out = std::exchange(first_chunks_, {});
    std::sort(out.begin(), out.end(), [](const NodeResponse& a, const NodeResponse& b) {
        return std::tie(a.name, a.id) < std::tie(b.name, b.id);
    });
    for (ChunkQueue::Entry& entry : entries) {
        const uint32_t route = entry.route;
        NodeResponse& chunk = entry.chunk;
        if (ended_routes_.contains(route)) continue;
        pending_relays_.erase(route);
        if (!chunk.id.empty()) {
            accept_chunk(route, std::move(chunk), out);
            continue;
        }
        ended_routes_.insert(route);
        for (auto& [id, node] : open_)
            if (node.routes.erase(route) > 0 && !chunk.body.ok()) node.failure = chunk.body.error();
    }
    if (!pending_relays_.empty()) return out;
    for (const auto& [id, node] : open_) {
        if (!node.routes.empty()) continue;
        out.push_back({id, node.name, node.failure, node.is_known_silent});
        fleet_missing_responses_total.add();
    }
    std::erase_if(open_, [](const auto& entry) { return entry.second.routes.empty(); });
    return out;
}

}  // namespace belfry::fleet
