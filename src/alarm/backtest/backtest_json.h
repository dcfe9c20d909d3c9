#pragma once

#include "alarm/backtest/backtest.h"
#include "base/json.h"

namespace belfry::alarm {

/// Appends the fields of the API's `Backtest` to an open object.
void write_backtest(JsonWriter& json, const Backtest& result);

}  // namespace belfry::alarm
