#include "app/components/cluster.h"

namespace belfry::app {

cluster::NodeContext node_context(const Shared& shared) {
    INVARIANT(shared.cluster != nullptr, "this server is a node of a cluster");
    return {shared.files, shared.clock, shared.config, shared.data, shared.leadership, *shared.cluster};
}

Status ClusterComponent::open() {
    if (shared_.cluster != nullptr) links_ = TRY(cluster::open_links(node_context(shared_)));
    return {};
}

}  // namespace belfry::app
