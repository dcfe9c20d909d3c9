#pragma once

#include "alarm/anomaly/monitor_book.h"
#include "app/component.h"
#include "app/components/alarm_schedule.h"
#include "app/components/catalog.h"
#include "app/components/queries.h"
#include "datapath/metrics.h"
#include "datapath/traces.h"

#include <memory>

namespace belfry::app {

/// Anomaly monitors; back-tests of alarm definitions.
class AnomalyComponent final : public Component {
  public:
    AnomalyComponent(Shared& shared,
                     datapath::Metrics& metrics,
                     CatalogComponent& catalog,
                     QueryComponent& queries,
                     datapath::Traces& traces,
                     AlarmScheduleComponent& schedule)
        : shared_(shared),
          metrics_(metrics),
          catalog_(catalog),
          queries_(queries),
          traces_(traces),
          schedule_(schedule) {}

    [[nodiscard]] alarm::MonitorBook& book() { return *book_; }
    /// For `QueryParts::explain`.
    void explain(std::string_view metric, model::LabelsView series, model::Alarm& subject) const;

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void start() override { book_->sync(); }
    void add_status(api::StatusFacts& out) const override;

  private:
    Shared& shared_;
    datapath::Metrics& metrics_;
    CatalogComponent& catalog_;
    QueryComponent& queries_;
    datapath::Traces& traces_;
    AlarmScheduleComponent& schedule_;
    std::unique_ptr<alarm::MonitorBook> book_;
};

}  // namespace belfry::app
