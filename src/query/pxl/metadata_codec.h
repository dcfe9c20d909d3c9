#pragma once

#include "query/pxl/environment.h"
#include "query/pxl/plan_split.h"
#include "query/pxl/wire_fields.h"

#include <set>
#include <string>
#include <unordered_set>

namespace belfry::pxl {

using UpidSet = std::unordered_set<table::Uint128, table::Uint128Hash>;

/// Writes the part of a node's metadata that the merging node needs. `upids` are those in the transferred rows.
void encode_metadata(const Environment& environment,
                     const MetadataNeeds& needs,
                     const UpidSet& upids,
                     std::string& out);

/// Combines the metadata of several nodes. One thread.
class MetadataMerger {
  public:
    /// The result has the identity of `own`, but only the processes and workloads that are added.
    explicit MetadataMerger(const table::Metadata& own)
        : merged_{.asid = own.asid, .host_name = own.host_name, .cidrs = own.cidrs} {}

    [[nodiscard]] Status add(WireFields& in);
    [[nodiscard]] table::Metadata take() && { return std::move(merged_); }

  private:
    table::Metadata merged_;
    std::set<std::string, std::less<>> seen_addresses_;  // an address that two nodes report identifies no workload
};

}  // namespace belfry::pxl
