#include "app/kubernetes_node.h"

#include "ingest/kubernetes/node_pods.h"
#include "ingest/scrape/kubernetes_access.h"

namespace belfry::app {

ingest::kubernetes::PodSource node_pod_source(Shared& shared) {
    const config::Config& config = shared.config;
    if (config.host.kubernetes_node.empty()) return {};
    if (!shared.node_pods)
        shared.node_pods = std::make_shared<ingest::kubernetes::NodePods>(
            shared.clock, ingest::scrape::cluster_of(shared.clock, {.kubeconfig_file = config.scrape.kubeconfig}),
            config.host.kubernetes_node, config.capture.enabled);
    return [pods = shared.node_pods] { return pods->index(); };
}

}  // namespace belfry::app
