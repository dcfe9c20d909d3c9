#include "app/components/cluster.h"

#include "app/cluster/cluster_start.h"
#include "base/log.h"

namespace belfry::app {

Status ClusterComponent::open() {
    const ClusterNode* node = shared_.cluster;
    if (node == nullptr) return {};
    const std::vector<net::Address> seeds = TRY(seeds_of(shared_.config));
    links_ = TRY(cluster::Links::start({.clock = shared_.clock,
                                        .secret = node->secret,
                                        .self = greeting_of(*node, shared_.config),
                                        .seeds = seeds,
                                        .on_removed = [this] { stop_serving(); }}));
    node->parts->links = links_.get();
    links_->set_peers(peers_of(node->file.members, node->file.node));
    return {};
}

/// The node no longer hears of revoked keys or deleted data. The restart finds the marker, and the process exits.
void ClusterComponent::stop_serving() {
    const std::string marker = removed_marker(shared_.data.path());
    if (shared_.files.exists(marker)) return;
    log_error("cluster", "this node was removed from the cluster; shutting down");
    if (const Status saved = write_file_atomically(shared_.files, marker, ""); !saved.ok())
        fatal(Error(saved.error()).context("record the removal of this node"));
    shared_.cluster->parts->restart();
}

}  // namespace belfry::app
