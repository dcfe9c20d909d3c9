#pragma once

#include "alarm/rules/rule.h"
#include "alarm/rules/split.h"

namespace belfry::alarm {

/// Whether an ingestion outage alone can make the expression fire, as for `absent(x)` and `rate(x[1m]) < 1`, but not for
/// `rate(x[1m]) > 1`. True when in doubt. It assumes that values are not negative.
[[nodiscard]] bool fires_on_missing_data(const Condition& condition);
[[nodiscard]] bool fires_on_missing_data(const Rule& rule);

}  // namespace belfry::alarm
