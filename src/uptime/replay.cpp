#include "uptime/replay.h"

#include "base/duration.h"
#include "uptime/verdict.h"

#include <algorithm>

namespace belfry::uptime {
namespace {

constexpr int64_t REPLAY_STALE_INTERVALS = 3;

/// The time from the first failure to the last retry, less half a retry interval for jitter.
int64_t confirmation_ms(const Monitor& monitor) {
    const int64_t retry_ms = std::min(monitor.retry_interval_ms, monitor.interval_ms);
    return monitor.retries * retry_ms - retry_ms / 2;
}

}  // namespace

Replay::Replay(const Monitor& monitor, const Monitor& recorder)
    : monitor_(monitor), stale_ms_(REPLAY_STALE_INTERVALS * recorder.interval_ms + recorder.timeout_ms) {}

void Replay::advance(int64_t to_ms) {
    if (locations_.empty()) return;
    std::vector<LocationStatus> statuses;
    statuses.reserve(locations_.size());
    for (const auto& [name, location] : locations_)
        statuses.push_back({name, location.latest, true});
    const Verdict verdict = judge_locations(statuses, is_down_);
    is_down_ = verdict.up == false;
    using State = model::AlarmState;
    // Only a successful check ends an outage.
    if (is_down_) return states_.append({last_result_ms_, to_ms, State::alarm, verdict.reason});
    const int64_t known_until_ms = verdict.up ? std::min(to_ms, last_result_ms_ + stale_ms_) : last_result_ms_;
    states_.append({last_result_ms_, known_until_ms, State::ok, ""});
    states_.append({known_until_ms, to_ms, State::undetermined, verdict.up ? "no results" : verdict.reason});
}

void Replay::add(MonitorResult result) {
    advance(result.time_ms);
    last_result_ms_ = result.time_ms;
    std::erase_if(locations_, [&](const auto& entry) { return result.time_ms - entry.second.checked_ms > stale_ms_; });
    if (result.error.empty() && result.duration_us > monitor_.timeout_ms * 1'000)
        result.error = fmt::format("no response within {}", format_duration_ms(monitor_.timeout_ms));
    Location& location = locations_[result.location];
    location.checked_ms = result.time_ms;
    if (result.error.empty()) {
        location.failing_since_ms.reset();
        location.latest.up = true;
    } else {
        const int64_t since_ms = location.failing_since_ms.value_or(result.time_ms);
        location.failing_since_ms = since_ms;
        if (result.time_ms - since_ms >= confirmation_ms(monitor_)) location.latest.up = false;
    }
    location.latest.error = std::move(result.error);
}

alarm::BacktestRun Replay::finish(int64_t to_ms) && {
    advance(to_ms);
    return std::move(states_);
}

}  // namespace belfry::uptime
