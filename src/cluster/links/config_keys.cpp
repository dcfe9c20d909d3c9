#include "cluster/links/config_keys.h"

#include "cluster/links/cluster_config.h"

namespace belfry::cluster {

using namespace schema;

Keys<ClusterConfig> cluster_keys() {
    return {
        text_key("cluster.secret_file", "path", Shown::yes, &ClusterConfig::secret_file,
                 "File with the secret (at least 32 characters) shared by all cluster nodes; the first node creates it "
                 "if it is missing. Empty runs a single node."),
        list_key("cluster.join", "host:port", &ClusterConfig::join,
                 "Cluster nodes to join; one reachable member is enough. If the list includes this node and no listed "
                 "node has a cluster yet, they create one."),
        text_key("cluster.address", "host:port", Shown::yes, &ClusterConfig::address,
                 "IP address or DNS name at which other nodes reach this node; empty uses server.listen or, if that is "
                 "a wildcard, this host's entry in cluster.join."),
    };
}

}  // namespace belfry::cluster
