#include "cluster/membership/own_address.h"

#include "cluster/links/node_address.h"
#include "net/wildcard.h"

namespace belfry::cluster {

Result<std::string> find_own_address(const config::Config& config, Clock& clock, const std::string& previous) {
    const std::string& set = config.cluster.address;
    const net::Address address =
        TRY(parse_node_address(set.empty() ? config.server.listen : set).context("cluster.address"));
    if (address.port != 0 && !net::is_wildcard(address)) return address.to_string();
    std::vector<std::string> local;
    std::string unresolved;
    // A single entry may be a name that all nodes share.
    for (size_t i = 0; set.empty() && config.cluster.join.size() > 1 && i < config.cluster.join.size(); ++i) {
        const net::Address entry = TRY(parse_node_address(config.cluster.join[i]).context("cluster.join"));
        if (entry.port != address.port) continue;
        // A member keeps its name, because DNS may still give its new IP address to another member's name.
        if (entry.to_string() == previous && !net::is_ip_literal(entry.host)) return previous;
        const auto found = resolve_node_address(clock, entry);
        if (!found.ok()) unresolved = found.error().message;
        if (found.ok() && std::all_of(found->begin(), found->end(), is_local_address))
            local.push_back(entry.to_string());
    }
    if (local.size() == 1) return local.front();
    if (local.empty() && !unresolved.empty())
        return make_error(Code::unavailable, "cannot find this host in cluster.join: {}", unresolved);
    return make_error(
        Code::invalid,
        "other nodes cannot reach this node at {}: set cluster.address to an address and port of this machine",
        address.to_string());
}

}  // namespace belfry::cluster
