#pragma once

#include "alarm/threshold/threshold_config.h"
#include "catalog/catalog.h"

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace belfry::shard {

/// The metrics that threshold alarm definitions name. The threshold engine needs their samples in the cluster's own WAL. Any
/// thread.
class ThresholdMetrics {
  public:
    using Names = std::set<std::string, std::less<>>;
    /// `catalog` outlives this.
    ThresholdMetrics(const catalog::Catalog& catalog, const alarm::ExpressionLimits& limits)
        : catalog_(catalog), limits_(limits) {}

    /// Never null.
    [[nodiscard]] std::shared_ptr<const Names> of(std::string_view tenant);

  private:
    const catalog::Catalog& catalog_;
    const alarm::ExpressionLimits limits_;
    std::mutex mutex_;  // guards both below
    std::shared_ptr<const catalog::Documents> definitions_;
    std::map<std::string, std::shared_ptr<Names>, std::less<>> by_tenant_;
};

}  // namespace belfry::shard
