#pragma once

#include "api/belfry/routes.h"
#include "app/component.h"
#include "app/components/alarms.h"
#include "app/components/anomalies.h"
#include "app/components/notifications.h"
#include "app/components/query_alarms.h"
#include "app/components/rules.h"
#include "app/components/scraping.h"
#include "app/demo/definitions.h"
#include "app/demo/demo.h"
#include "datapath/blobs.h"
#include "datapath/logs.h"
#include "datapath/traces.h"

#include <memory>
#include <string_view>

namespace belfry::app {

/// The made-up fleet: its samples, traces and logs, what it defines on every page, and that nothing of it is left.
class DemoComponent final : public Component {
  public:
    struct Uses {
        datapath::Metrics& metrics;
        datapath::Traces& traces;
        datapath::Blobs& blobs;
        datapath::Logs& logs;
        CatalogComponent& catalog;
        AlarmComponent& alarms;
        NotifyComponent& notifications;
        ScrapeComponent& scraping;
        RuleComponent& rules;
        QueryAlarmComponent& query_alarms;
        AnomalyComponent& anomalies;
    };
    DemoComponent(Shared& shared, const Uses& uses) : shared_(shared), uses_(uses) {}

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override { api::add_demo_routes(router, *demo_); }
    void start() override { demo_->resume(); }
    void stop() override { demo_->stop(); }

  private:
    [[nodiscard]] DemoDefinitions definitions() const;
    [[nodiscard]] Status define(std::string_view by);
    [[nodiscard]] Status undefine(std::string_view by);
    [[nodiscard]] Status tidy(std::string_view by);

    Shared& shared_;
    const Uses uses_;
    std::unique_ptr<Demo> demo_;
};

}  // namespace belfry::app
