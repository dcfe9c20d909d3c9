#pragma once

#include "cluster/links/links.h"

#include <string>
#include <vector>

namespace belfry::cluster {

/// Identifies a `cluster.join` list regardless of its order.
[[nodiscard]] std::string hash_of_join_list(std::vector<std::string> list);

/// Why this node must not create a cluster yet; empty if it must. `listed` has a link for each entry of `cluster.join`.
///
/// Every entry has to reach a different node that has no cluster and the same list. All of them then see the same
/// handshakes and choose the same node: the one that has data, or else the one with the lowest address.
[[nodiscard]] std::string reason_not_to_bootstrap(const Greeting& self, const std::vector<LinkState>& listed);

}  // namespace belfry::cluster
