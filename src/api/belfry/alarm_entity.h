#pragma once

#include "api/belfry/alarm_routes.h"
#include "model/entity.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace belfry::api {

/// The `name="value"` matchers of a query in PromQL, LogQL or TraceQL that identify an entity. A name with several
/// values is omitted.
[[nodiscard]] model::Dimensions entity_matchers(std::string_view query);

/// Finds what alarms are about, for one request.
class AlarmEntities {
  public:
    explicit AlarmEntities(const AlarmApiParts& parts) : parts_(parts) {}

    struct Found {
        std::vector<model::EntityRef> entities;  // the alarm's subject is first
        std::string environment;
    };
    [[nodiscard]] Found of(const model::Alarm& alarm);

  private:
    [[nodiscard]] const model::Dimensions& matchers_of(const model::Alarm& alarm);

    const AlarmApiParts& parts_;                         // outlives this
    std::map<std::string, model::Dimensions> matchers_;  // by definition
};

}  // namespace belfry::api
