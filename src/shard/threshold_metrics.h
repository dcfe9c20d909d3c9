#pragma once

#include "alarm/threshold/ast.h"
#include "alarm/threshold/threshold_config.h"
#include "catalog/catalog.h"

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace belfry::shard {

/// Rejects a comparison whose result would change because each shard has its own series of a span metric.
[[nodiscard]] Status check_threshold_across_shards(const alarm::AlarmExpression& expression);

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
    /// The IDs of the definitions that fail `check_threshold_across_shards`, which were created before sharding.
    [[nodiscard]] std::vector<std::string> unsupported_definitions();

  private:
    void refresh();

    const catalog::Catalog& catalog_;
    const alarm::ExpressionLimits limits_;
    std::mutex mutex_;  // guards all below
    std::shared_ptr<const catalog::Documents> definitions_;
    std::map<std::string, std::shared_ptr<Names>, std::less<>> by_tenant_;
    std::vector<std::string> unsupported_;
};

}  // namespace belfry::shard
