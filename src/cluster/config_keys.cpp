#include "cluster/config_keys.h"

#include "cluster/cluster_config.h"

namespace belfry::cluster {

using namespace schema;

Keys<ClusterConfig> cluster_keys() {
    return {
        text_key("cluster.secret_file", "path", Shown::yes, &ClusterConfig::secret_file,
                 "File with the secret (at least 32 characters) shared by all cluster nodes; the first node creates it "
                 "if it is missing. Empty runs a single node."),
        list_key("cluster.join", "host:port", &ClusterConfig::join,
                 "Existing cluster nodes to join at first startup; one reachable node is enough."),
        text_key("cluster.address", "host:port", Shown::yes, &ClusterConfig::address,
                 "Address at which other nodes reach this node; empty uses server.listen."),
    };
}

}  // namespace belfry::cluster
