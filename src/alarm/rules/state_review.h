#pragma once

#include "catalog/alarm_definition.h"
#include "model/labels.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>

namespace belfry::alarm {

/// An SLO has generated the definition.
[[nodiscard]] inline bool is_burn_rate_alarm(const catalog::AlarmDefinition& definition) {
    return definition.name.starts_with("SLO ") &&
           std::ranges::any_of(definition.labels, [](const auto& label) { return label.first == "slo"; });
}

/// A built-in or burn-rate alarm that is about to fire, or that was firing and has no data.
struct ReviewedAlarm {
    const catalog::AlarmDefinition& definition;
    model::LabelsView labels;
    const model::Dimensions& annotations;  // of a live sample
    bool was_firing = false;
    bool has_data = false;
    int64_t since_ms = 0;             // when it became pending, or lost its data
    bool is_pending = false;          // a service's alarm is also announced during its `for` period
    std::string* cause_id = nullptr;  // receives the ID of the alarm that covers it
};

enum class Review : uint8_t { proceed, hold, remove };

using StateReviewer = std::function<Review(const ReviewedAlarm&)>;

}  // namespace belfry::alarm
