#include "api/pixie/schedule_backtest.h"

#include "api/pixie/scheduler.h"
#include "api/pixie/window_run.h"
#include "base/plural.h"

#include <deque>

namespace belfry::pixie {
namespace {

constexpr size_t BACKTEST_WINDOWS_MAX = 1'440;   // a day at the default interval
constexpr int64_t BACKTEST_WALL_MS_MAX = 5'000;  // the form waits for the result

struct PastWindows {
    std::deque<ScheduleRun> runs;  // oldest first
    std::string stop_reason;       // empty if they cover the whole day
};

Result<PastWindows> run_past_windows(const PxlParts& parts, const Schedule& schedule, WindowRequest window) {
    const int64_t deadline_ms = parts.clock.monotonic_ms() + BACKTEST_WALL_MS_MAX;
    const int64_t oldest_ms = window.to_ms - Scheduler::CATCH_UP_MS;
    PastWindows out;
    for (; window.to_ms > oldest_ms && out.stop_reason.empty(); window.to_ms = window.from_ms) {
        if (out.runs.size() == BACKTEST_WINDOWS_MAX || parts.clock.monotonic_ms() > deadline_ms) {
            out.stop_reason = fmt::format("the backtest reached its limit after {}", plural(out.runs.size(), "window"));
            break;
        }
        window.from_ms = window.to_ms - schedule.interval_ms;
        Result<ScheduleRun> run = run_window(parts, schedule, window);
        if (!run.ok() && out.runs.empty()) return std::move(run).error();
        if (!run.ok())
            out.stop_reason = "an earlier window failed: " + run.error().message;
        else if (run->outcome == "skipped")
            out.stop_reason = run->message;
        else if (run->predates_capture)
            out.stop_reason =
                out.runs.empty() ? "no window has ended since capture started" : "there is no earlier captured data";
        else
            out.runs.push_front(*std::move(run));
    }
    return out;
}

}  // namespace

Result<alarm::Backtest> backtest_schedule(const PxlParts& parts,
                                          const Schedule& schedule,
                                          const std::shared_ptr<std::atomic<bool>>& cancelled) {
    const int64_t settled_ms = parts.clock.now_ms() - schedule.delay_ms;
    const WindowRequest newest{
        .to_ms = settled_ms - settled_ms % schedule.interval_ms, .cancelled = cancelled, .is_backtest = true};
    PastWindows past = TRY(run_past_windows(parts, schedule, newest));
    alarm::BacktestRun states;
    int64_t held_until_ms = 0;
    for (const ScheduleRun& run : past.runs) {
        alarm::BacktestSegment segment{.from_ms = run.from_ms, .to_ms = run.to_ms, .reason = run.message};
        if (run.rows > 0) held_until_ms = run.from_ms + Scheduler::ALARM_HOLD_MS;
        if (run.from_ms < held_until_ms) {
            segment.state = model::AlarmState::alarm;
            segment.reason = fmt::format("the script displayed {}", plural(run.rows, "row"));
        } else if (run.outcome != "ok") {
            segment.state = model::AlarmState::undetermined;
        }
        states.append(std::move(segment));
    }
    return alarm::single_alarm_backtest(std::move(states), std::move(past.stop_reason));
}

}  // namespace belfry::pixie
