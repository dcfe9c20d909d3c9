#pragma once

#include "api/monasca/alarm_api.h"
#include "api/monasca/monasca_api.h"
#include "app/component.h"
#include "app/components/alarms.h"
#include "app/components/queries.h"
#include "datapath/logs.h"
#include "datapath/metrics.h"
#include "model/log_record.h"

#include <memory>
#include <string>
#include <vector>

namespace belfry::app {

/// Monasca's API, both ways. Its events wait in their topic for a store.
class MonascaComponent final : public Component {
  public:
    struct Uses {
        queue::Queue& wal;
        datapath::Logs& logs;
        datapath::Metrics& metrics;
        CatalogComponent& catalog;
        AlarmComponent& alarms;
        QueryComponent& queries;
    };
    MonascaComponent(Shared& shared, const Uses& uses)
        : shared_(shared), wal_(uses.wal), logs_(uses.logs), metrics_(uses.metrics), uses_(uses) {}
    /// Ingestion only, for an agent.
    MonascaComponent(Shared& shared, queue::Queue& wal, datapath::Logs& logs, datapath::Metrics& metrics)
        : shared_(shared), wal_(wal), logs_(logs), metrics_(metrics) {}

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void every_second() override { nobody_is_behind(); }  // events may have come by another node

  private:
    // Both are durable when they return.
    [[nodiscard]] Status write_lines(const model::LogBatch& batch);
    [[nodiscard]] Status write_events(std::vector<std::string> records);

    void nobody_is_behind() { events_kept_->applied_up_to(events_kept_->end()); }

    Shared& shared_;
    queue::Queue& wal_;
    datapath::Logs& logs_;
    datapath::Metrics& metrics_;
    const std::optional<Uses> uses_;
    std::unique_ptr<queue::Consumer> events_kept_;  // nobody reads them yet
    ingest::ReceiverStats* metric_stats_ = nullptr;
    ingest::ReceiverStats* log_stats_ = nullptr;
    ingest::ReceiverStats* event_stats_ = nullptr;
    std::unique_ptr<api::monasca::MonascaApi> api_;
    std::unique_ptr<api::monasca::AlarmApi> alarm_api_;
};

}  // namespace belfry::app
