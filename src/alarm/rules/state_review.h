#pragma once

#include "catalog/alarm_definition.h"
#include "model/labels.h"

#include <cstdint>
#include <functional>

namespace belfry::alarm {

/// A built-in alarm that is about to fire, or that was firing and has no data.
struct ReviewedAlarm {
    const catalog::AlarmDefinition& definition;
    model::LabelsView labels;
    const model::Dimensions& annotations;  // of a live sample
    bool was_firing = false;
    bool has_data = false;
    int64_t since_ms = 0;  // when it became pending, or lost its data
};

enum class Review : uint8_t { proceed, hold, remove };

using StateReviewer = std::function<Review(const ReviewedAlarm&)>;

}  // namespace belfry::alarm
