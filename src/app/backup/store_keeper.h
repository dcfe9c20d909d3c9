#pragma once

#include "api/prometheus/admin.h"
#include "app/backup/snapshots.h"
#include "store/metric/metric_store.h"

#include <functional>

namespace belfry::app {

/// Stores and snapshots as the admin API works on them. All outlive this.
class StoreKeeper final : public api::StoreControl {
  public:
    using Erase =
        std::function<Status(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range)>;
    using Probe =
        std::function<Result<bool>(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range)>;
    StoreKeeper(store::MetricStore& metrics, Snapshots& snapshots, Probe probe, Erase erase, uint32_t tombstones_max)
        : metrics_(metrics),
          snapshots_(snapshots),
          probe_(std::move(probe)),
          erase_(std::move(erase)),
          tombstones_max_(tombstones_max) {}

    Result<bool> has_series(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range) override {
        return probe_(tenant, matchers, range);
    }
    Status erase(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range) override;
    Status clean_tombstones() override;
    Result<std::string> make_snapshot(bool with_head) override { return snapshots_.make(with_head); }
    Result<std::vector<api::SnapshotEntry>> snapshots() override;
    Status remove_snapshot(const std::string& name) override { return snapshots_.remove(name); }
    Result<http::BodyParts> backup() override;

  private:
    store::MetricStore& metrics_;
    Snapshots& snapshots_;
    const Probe probe_;
    const Erase erase_;
    const uint32_t tombstones_max_;
};

}  // namespace belfry::app
