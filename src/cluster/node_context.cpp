#include "cluster/node_context.h"

#include "base/log.h"

namespace belfry::cluster {
namespace {

/// A removed node no longer hears of revoked keys or deleted data.
void stop_serving(const NodeContext& context) {
    const std::string marker = context.data.removed_marker();
    if (context.files.exists(marker)) return;
    log_error("cluster", "this node was removed from the cluster; shutting down");
    if (const Status saved = write_file_atomically(context.files, marker, ""); !saved.ok())
        fatal(Error(saved.error()).context("record the removal of this node"));
    context.node.parts->restart();
}

}  // namespace

Result<NodeId> NodeContext::other_leader() const {
    const NodeId leader = wal().leadership().leader;
    if (leader == 0 || leader == self())
        return make_error(Code::unavailable, "no other node is the leader at the moment");
    return leader;
}

Result<std::unique_ptr<Links>> open_links(const NodeContext& context) {
    const ClusterNode& node = context.node;
    const std::vector<net::Address> seeds = TRY(seeds_of(context.config));
    std::unique_ptr<Links> links = TRY(Links::start({.clock = context.clock,
                                                     .secret = node.secret,
                                                     .self = greeting_of(node, context.config),
                                                     .seeds = seeds,
                                                     .on_removed = [context] { stop_serving(context); }}));
    node.parts->links = links.get();
    links->set_peers(peers_of(node.file.members, node.file.node));
    return links;
}

}  // namespace belfry::cluster
