#pragma once

#include "base/json.h"
#include "incident/firing.h"

#include <string>
#include <vector>

namespace belfry::incident {

/// Alarms that fired together on related entities, at one moment. Everything is derived from their firings.
class Incident {
  public:
    /// At least one.
    explicit Incident(std::vector<FiringPtr> firings);

    /// In the order in which they fired.
    [[nodiscard]] const std::vector<FiringPtr>& firings() const { return firings_; }
    [[nodiscard]] const std::string& id() const { return firings_.front()->incident_id; }
    [[nodiscard]] const std::string& tenant() const { return firings_.front()->tenant; }
    [[nodiscard]] int64_t started_ms() const { return firings_.front()->fired_ms; }
    /// 0 while it is open.
    [[nodiscard]] int64_t resolved_ms() const;
    [[nodiscard]] bool is_open() const { return resolved_ms() == 0; }
    [[nodiscard]] size_t alarm_count() const;
    [[nodiscard]] model::Severity severity() const;
    [[nodiscard]] std::string environment() const;
    /// The subjects of its alarms.
    [[nodiscard]] std::vector<model::EntityRef> entities() const;
    /// The firing with the most confident cause, or else with the newest analysis.
    [[nodiscard]] const Firing& best_analyzed() const;
    [[nodiscard]] const insight::Cause* cause() const { return best_analyzed().cause(); }
    /// "High error rate: payments, and 2 related alarms"
    [[nodiscard]] std::string title() const;

  private:
    std::vector<FiringPtr> firings_;
};

/// The fields of the API's `Incident`, into an open object. `cause` may be null.
void write_incident_fields(JsonWriter& json, const Incident& incident, const insight::Cause* cause);
/// The whole object, with its cause but without evidence.
[[nodiscard]] std::string incident_json(const Incident& incident);

}  // namespace belfry::incident
