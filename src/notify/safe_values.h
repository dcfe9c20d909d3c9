#pragma once

#include "notify/notice.h"

#include <cstdint>

namespace belfry::notify {

/// Anyone who sends telemetry can choose labels. What a receiver gets of them; each level includes the previous one.
enum class ValueSafety : uint8_t {
    exact,     // for programs
    one_line,  // a label cannot add lines to a message
    chat,      // nor mention everybody
    slack,     // nor add links
};

/// Changes the labels, also where the annotations and the reason repeat them.
[[nodiscard]] model::Alarm with_safe_values(model::Alarm alarm, ValueSafety safety);
[[nodiscard]] Notice with_safe_values(Notice notice, ValueSafety safety);

}  // namespace belfry::notify
