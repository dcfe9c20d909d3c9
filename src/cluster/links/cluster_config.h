#pragma once

#include <string>
#include <vector>

namespace belfry::cluster {

/// How this server takes part in a cluster.
struct ClusterConfig {
    std::string secret_file;        // "": it is alone
    std::vector<std::string> join;  // members, "host:port"; any of them will do
    std::string address;            // where other nodes reach this one; "": server.listen
};

}  // namespace belfry::cluster
