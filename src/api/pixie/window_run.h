#pragma once

#include "api/pixie/pixie_api.h"
#include "api/pixie/schedule.h"
#include "query/pxl/compiler.h"

#include <atomic>
#include <memory>
#include <optional>

namespace belfry::pixie {

struct WindowRequest {
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    std::optional<pxl::ExportEndpoint> destination;
    bool requires_live_nodes = false;  // fails before it exports if a node that is not known to be silent is missing
    std::shared_ptr<std::atomic<bool>> cancelled;
    bool is_backtest = false;  // see `RunRequest`
};

/// Runs a schedule's script for one window. The outcome is `ok`, `incomplete`, or `skipped` for an alarm that lacks capture.
/// A script that does not compile gives a transient error, because it fails for every window until someone fixes it.
[[nodiscard]] Result<ScheduleRun> run_window(const PxlParts& parts,
                                             const Schedule& schedule,
                                             const WindowRequest& window);

/// Compiles a schedule's script with its author's permissions. On an error, `position` says where it is.
[[nodiscard]] Status check_schedule_script(const PxlParts& parts,
                                           const Schedule& schedule,
                                           pxl::SourcePosition& position);

}  // namespace belfry::pixie
