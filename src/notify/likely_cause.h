#pragma once

#include "notify/notice.h"

#include <string>
#include <string_view>

// A notice carries the cause and the incident of its alarms in internal annotations, so their identity does not change.

namespace belfry::notify {

class IncidentSource;

/// In `group_by`, it means Belfry's incident unless the alarm has such a label.
inline constexpr std::string_view INCIDENT_LABEL = "incident";
/// The annotation or field in which programs and templates get the cause.
inline constexpr std::string_view LIKELY_CAUSE_FIELD = "likely_cause";

/// Annotates the event with its cause, and with its incident if `names_incident`. `source` may be null.
[[nodiscard]] EventPtr with_cause(const EventPtr& event, const IncidentSource* source, bool names_incident = false);
/// Empty if there is none.
[[nodiscard]] std::string_view likely_cause(const model::Alarm& alarm);
[[nodiscard]] std::string_view also_affected(const model::Alarm& alarm);
/// Empty also if the alarm's name and labels, or its summary while it fires, already say it.
[[nodiscard]] std::string_view unstated_cause(const model::Alarm& alarm);
/// The cause is in the alarm's own entity.
[[nodiscard]] bool is_own_cause(const model::Alarm& alarm);
/// Its annotations without the internal ones, and with its cause. Unsorted.
[[nodiscard]] model::Dimensions public_annotations(const model::Alarm& alarm);

/// Whether the group of an alarm, with these labels, is one of Belfry's incidents.
[[nodiscard]] bool is_incident_group(const model::Dimensions& group_labels, const model::Alarm& member);
/// The ID of the incident that a notice is about; empty unless its route groups by incident.
[[nodiscard]] std::string_view incident_of(const Notice& notice);

}  // namespace belfry::notify
