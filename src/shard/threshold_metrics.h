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
    struct Metric {
        std::string tenant;
        std::string name;
        friend auto operator<=>(const Metric&, const Metric&) = default;
    };
    /// The span metrics whose merged series are needed, and since when. Never null.
    [[nodiscard]] std::shared_ptr<const std::map<Metric, int64_t>> merged();

  private:
    void refresh();

    const catalog::Catalog& catalog_;
    const alarm::ExpressionLimits limits_;
    std::mutex mutex_;  // guards all below
    std::shared_ptr<const catalog::Documents> definitions_;
    std::map<std::string, std::shared_ptr<Names>, std::less<>> by_tenant_;
    std::shared_ptr<std::map<Metric, int64_t>> merged_;
};

}  // namespace belfry::shard
