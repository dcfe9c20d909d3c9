#pragma once

#include "alarm/backtest/backtest.h"
#include "api/pixie/pixie_api.h"
#include "api/pixie/schedule.h"

#include <atomic>
#include <memory>

namespace belfry::pixie {

/// When a schedule's alarm would have fired in the last day. Runs the script without its exports, newest window first,
/// until the captured data ends or a limit is reached.
[[nodiscard]] Result<alarm::Backtest> backtest_schedule(const PxlParts& parts,
                                                        const Schedule& schedule,
                                                        const std::shared_ptr<std::atomic<bool>>& cancelled);

}  // namespace belfry::pixie
