#pragma once

#include "model/alarm.h"
#include "model/matcher.h"

#include <string>
#include <string_view>

namespace belfry::notify {

/// The labels of an alarm: the same for routes, silences, inhibition, APIs, templates and receivers, and the same from
/// its beginning to its end. Its own stay as they are; `alertname` is added where it is missing, and `severity` to
/// alarms of Belfry's own definitions, which have one of Monasca's. Sorted.
[[nodiscard]] model::Dimensions labels_of(const model::Alarm& alarm);
/// Sixteen hex digits of these labels, as Prometheus and Alertmanager compute them.
[[nodiscard]] std::string fingerprint_of(const model::Alarm& alarm);
/// The host label of the alarm or of one of its metrics, or else its instance, as it was sent; "" if there is none.
[[nodiscard]] std::string host_of(const model::Alarm& alarm);

/// What matchers see of an alarm: its labels, and beside them names of Belfry's own, which are no labels because some
/// change while it fires: alarm_id, alarm_severity, alarm_state, alarm_tenant; and alarmname, state, tenant where the
/// alarm has no label of that name.
class AlarmNames {
  public:
    explicit AlarmNames(const model::Alarm& alarm) : alarm_(&alarm), labels_(labels_of(alarm)) {}  // outlives this

    [[nodiscard]] const model::Dimensions& labels() const { return labels_; }
    /// Of a label, an external label or a name; "" when there is none.
    [[nodiscard]] std::string_view value(std::string_view name) const;
    /// All of them. `older`: they were saved when Belfry replaced an alert's own `severity` by one of low, medium, high
    /// and critical, and its `state`, `tenant`, `alarmname` and `alarm_id`: what matched then goes on matching.
    [[nodiscard]] bool match(const model::Matchers& matchers, bool older = false) const;

  private:
    [[nodiscard]] std::string_view name_of_ours(std::string_view name) const;
    [[nodiscard]] bool matches(const model::Matcher& matcher) const;
    [[nodiscard]] bool matched_before(const model::Matcher& matcher) const;
    const model::Alarm* alarm_;
    model::Dimensions labels_;
};

/// What another Alertmanager gets: of Belfry's own alarms also alarm_id, alarmname and tenant, by which its routes and
/// silences may know them.
[[nodiscard]] model::Dimensions forwarded_labels(const model::Alarm& alarm);
/// Belfry's names with their values, for templates. Sorted.
[[nodiscard]] model::Dimensions names_of(const model::Alarm& alarm);

}  // namespace belfry::notify
