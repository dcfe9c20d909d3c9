#pragma once

#include "catalog/catalog.h"
#include "catalog/changes.h"
#include "cluster/membership/node_file.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::cluster {

// The members of a cluster are documents of the catalog, so that all nodes know them. One that has left stays as a document
// without a name and address: its number is never given again.

inline constexpr std::string_view CLUSTER_MEMBER = "cluster_member";

/// Those that have not left, by number. `cluster` is its id: what a dissolved cluster has left in the catalog does not count.
[[nodiscard]] std::vector<Member> members_in(const catalog::Catalog& catalog, std::string_view cluster);

/// The members whose removal has begun. Any leader completes it.
[[nodiscard]] std::vector<NodeId> leaving_in(const catalog::Catalog& catalog, std::string_view cluster);
[[nodiscard]] std::vector<NodeId> removed_in(const catalog::Catalog& catalog, std::string_view cluster);

/// What the leader changes; `by` is who wanted it. One at a time.
class MemberChanges {
  public:
    MemberChanges(std::string cluster, catalog::Catalog& catalog, catalog::Changes& changes)
        : cluster_(std::move(cluster)), catalog_(catalog), changes_(changes) {}

    /// A new number; the name is made unique. `conflict`: another node has that address.
    [[nodiscard]] Result<Member> add(std::string_view name, const std::string& address, std::string_view by);
    /// Makes or replaces the document of a member that is there by other means: the first one, or one that has moved.
    [[nodiscard]] Status save(const Member& member, std::string_view by);
    [[nodiscard]] Status mark_leaving(const Member& member, std::string_view by);
    [[nodiscard]] Status remove(NodeId node, std::string_view by);

  private:
    [[nodiscard]] Status write(const Member& member, bool leaving, std::string_view by);

    const std::string cluster_;
    catalog::Catalog& catalog_;  // outlives this
    catalog::Changes& changes_;  // outlives this
};

}  // namespace belfry::cluster
