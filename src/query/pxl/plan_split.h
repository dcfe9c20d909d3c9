#pragma once

#include "query/pxl/plan.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace belfry::pxl {

/// The metadata of other nodes that the merging node needs for its part of a plan.
struct MetadataNeeds {
    bool processes = false;      // those whose UPIDs are in the transferred rows
    bool all_processes = false;  // UPIDs are hidden in aggregate states
    bool workloads = false;
    bool addresses = false;
    bool host_names = false;

    [[nodiscard]] bool any() const { return processes || workloads || addresses || host_names; }
};

/// A part of a plan that every node runs on its own rows.
struct Fragment {
    NodePtr node;
    bool streaming = false;  // a stream reads it, so it runs in every round
};

struct SplitPlan {
    Plan merger;
    std::vector<Fragment> fragments;
    MetadataNeeds needs;
};

/// Returns the source from which the merging node reads all nodes' results of a fragment.
using FragmentSources = std::function<std::shared_ptr<const TableSource>(size_t fragment, const table::Relation&)>;

/// Moves scans of captured tables into fragments, with as many of the maps, filters, limits and aggregations above them as
/// possible. Joins, and lookups that need the metadata of several nodes, stay in the merger's plan.
[[nodiscard]] Result<SplitPlan> split_plan(Plan plan, query::Context& context, const FragmentSources& sources);

/// Every node has its own rows of this table.
[[nodiscard]] bool is_captured(const TableSource& source);

}  // namespace belfry::pxl
