#pragma once

#include "model/alarm.h"

#include <optional>
#include <string>

namespace belfry::notify {

/// An alarm's value and threshold in their unit. Either may be empty.
struct Reading {
    std::string value;      // "2.5%"
    std::string threshold;  // "below 5%"
};

/// Takes the query and the threshold from the alarm's reason, which every engine stores with the transition and which
/// outlives edits of the definition. The `unit` annotation overrides the unit. Returns nothing if the reason is not the
/// result of an evaluation, such as "The alarm was deleted".
[[nodiscard]] std::optional<Reading> reading_of(const model::Alarm& alarm);

}  // namespace belfry::notify
