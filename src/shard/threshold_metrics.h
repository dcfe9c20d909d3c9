#pragma once

#include "alarm/threshold/threshold_config.h"
#include "catalog/catalog.h"

#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace belfry::shard {

/// The metrics that threshold alarm definitions name. The threshold engine needs their samples in the cluster's own WAL. Any
/// thread.
class ThresholdMetrics {
  public:
    /// With whether a definition needs the series of each shard.
    using Names = std::map<std::string, bool, std::less<>>;
    /// `catalog` outlives this.
    ThresholdMetrics(const catalog::Catalog& catalog, const alarm::ExpressionLimits& limits)
        : catalog_(catalog), limits_(limits) {}

    /// Never null.
    [[nodiscard]] std::shared_ptr<const Names> of(std::string_view tenant);
    /// The span metrics whose merged series a tenant needs, each with the time after which it does.
    using Merged = std::map<std::string, int64_t, std::less<>>;
    using MergedByTenant = std::map<std::string, Merged>;
    /// Never null.
    [[nodiscard]] std::shared_ptr<const MergedByTenant> merged();

  private:
    void refresh();

    const catalog::Catalog& catalog_;
    const alarm::ExpressionLimits limits_;
    std::mutex mutex_;  // guards all below
    std::shared_ptr<const catalog::Documents> definitions_;
    std::map<std::string, std::shared_ptr<Names>, std::less<>> by_tenant_;
    std::shared_ptr<MergedByTenant> merged_;
};

}  // namespace belfry::shard
