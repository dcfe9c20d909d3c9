#include "cluster/membership/bootstrap.h"

#include "base/hash.h"

#include <set>

namespace belfry::cluster {

std::string hash_of_join_list(std::vector<std::string> list) {
    std::sort(list.begin(), list.end());
    std::string all;
    for (const std::string& entry : list)
        all += entry + "\n";
    return fmt::format("{:016x}", hash64(all));
}

std::string reason_not_to_bootstrap(const Greeting& self, const std::vector<LinkState>& listed) {
    const auto rank = [](const Greeting& node) { return std::tuple(!node.has_data, node.address, node.instance); };
    std::set<std::string> instances;
    const Greeting* first = &self;
    for (const LinkState& link : listed) {
        const Greeting& node = link.greeting;
        const std::string address = link.address.to_string();
        if (!link.open) return fmt::format("{} is unreachable", address);
        if (!node.cluster.empty()) return fmt::format("{} belongs to a cluster", address);
        if (node.join_list != self.join_list) return fmt::format("{} has a different --join list", address);
        if (!instances.insert(node.instance).second) return fmt::format("--join lists the node at {} twice", address);
        if (node.has_data && first->has_data && node.instance != first->instance)
            return fmt::format("both {} and {} have data: empty the data directory of one of them", first->address,
                               node.address);
        if (rank(node) < rank(*first)) first = &node;
    }
    if (!instances.contains(self.instance)) return "no node in --join belongs to a cluster yet";
    // A name that is shared by all nodes could lead each of them to itself.
    if (listed.size() == 1 && listed.front().address.to_string() != self.address)
        return fmt::format("the only entry in --join reaches this node, but is not its address, {}", self.address);
    return first->instance == self.instance ? "" : fmt::format("{} will create the cluster", first->address);
}

}  // namespace belfry::cluster
