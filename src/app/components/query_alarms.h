#pragma once

#include "alarm/rules/query_book.h"
#include "app/component.h"
#include "app/components/alarm_keeper.h"
#include "app/components/alarm_schedule.h"
#include "app/components/anomalies.h"
#include "app/components/catalog.h"
#include "app/components/notifications.h"
#include "app/components/queries.h"
#include "app/components/rules.h"
#include "datapath/traces.h"

#include <memory>

namespace belfry::app {

/// Alarm definitions in PromQL, TraceQL and LogQL.
class QueryAlarmComponent final : public Component {
  public:
    QueryAlarmComponent(Shared& shared,
                        CatalogComponent& catalog,
                        QueryComponent& queries,
                        datapath::Traces& traces,
                        NotifyComponent& notifications,
                        AlarmScheduleComponent& schedule,
                        AlarmKeeperComponent& keeper,
                        RuleComponent& rules,
                        AnomalyComponent& anomalies)
        : shared_(shared),
          catalog_(catalog),
          queries_(queries),
          traces_(traces),
          notifications_(notifications),
          schedule_(schedule),
          keeper_(keeper),
          rules_(rules),
          anomalies_(anomalies) {}

    [[nodiscard]] alarm::QueryBook& book() { return *book_; }

    [[nodiscard]] Status open() override;
    void start() override { book_->sync(); }
    void add_status(api::StatusFacts& out) const override;

  private:
    Shared& shared_;
    CatalogComponent& catalog_;
    QueryComponent& queries_;
    datapath::Traces& traces_;
    NotifyComponent& notifications_;
    AlarmScheduleComponent& schedule_;
    AlarmKeeperComponent& keeper_;
    RuleComponent& rules_;
    AnomalyComponent& anomalies_;
    std::unique_ptr<alarm::QueryBook> book_;
};

}  // namespace belfry::app
