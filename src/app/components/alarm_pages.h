#pragma once

#include "app/component.h"
#include "app/components/entities.h"
#include "app/components/notifications.h"
#include "app/components/queries.h"
#include "app/components/query_alarms.h"
#include "app/components/rules.h"
#include "app/components/threshold.h"
#include "datapath/traces.h"

namespace belfry::app {

/// Belfry's own API of alarms and their definitions: what is stored, with what the engines know at the moment.
class AlarmPagesComponent final : public Component {
  public:
    struct Uses {
        CatalogComponent& catalog;
        AlarmComponent& alarms;
        ThresholdComponent& threshold;
        QueryComponent& queries;
        RuleComponent& rules;
        QueryAlarmComponent& query_alarms;
        NotifyComponent& notifications;
        datapath::Traces& traces;
        EntityComponent& entities;
    };
    AlarmPagesComponent(Shared& shared, const Uses& uses) : shared_(shared), uses_(uses) {}

    void add_routes(http::Router& router) override;

  private:
    Shared& shared_;
    const Uses uses_;
};

}  // namespace belfry::app
