#pragma once

#include "api/belfry/alarm_routes.h"
#include "model/entity.h"

#include <map>
#include <string>
#include <vector>

namespace belfry::api {

/// Finds what alarms are about, for one request.
class AlarmEntities {
  public:
    explicit AlarmEntities(const AlarmApiParts& parts) : parts_(parts) {}

    struct Found {
        std::vector<model::EntityRef> entities;  // the alarm's subject is first
        std::string environment;
    };
    [[nodiscard]] Found of(const model::Alarm& alarm);
    /// Its labels then name one entity in full: a missing environment means none, rather than any.
    [[nodiscard]] bool has_indicator(const model::Alarm& alarm) const;

  private:
    [[nodiscard]] const std::string& query_of(const model::Alarm& alarm);

    const AlarmApiParts& parts_;                  // outlives this
    std::map<std::string, std::string> queries_;  // by definition
};

}  // namespace belfry::api
