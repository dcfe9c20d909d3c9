#pragma once

#include "app/backup/snapshots.h"
#include "app/backup/store_keeper.h"
#include "app/component.h"
#include "app/component_list.h"
#include "datapath/metrics.h"

#include <memory>
#include "query/metric_source.h"

namespace belfry::app {

/// Snapshots and backups of all components, and what else administrators do to stores.
class BackupComponent final : public Component {
  public:
    BackupComponent(Shared& shared,
                    const ComponentList& all,
                    datapath::Metrics& metrics,
                    const query::MetricSource& series)
        : shared_(shared), all_(all), metrics_(metrics), series_(series) {}

    [[nodiscard]] Snapshots& snapshots() { return *snapshots_; }

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;

  private:
    [[nodiscard]] Status copy_node_files(const std::string& directory) const;

    Shared& shared_;
    const ComponentList& all_;
    datapath::Metrics& metrics_;
    const query::MetricSource& series_;
    std::unique_ptr<Snapshots> snapshots_;
    std::unique_ptr<StoreKeeper> keeper_;
};

}  // namespace belfry::app
