#include "uptime/verdict.h"

#include "base/duration.h"
#include "base/time.h"

#include <algorithm>

namespace belfry::uptime {
namespace {

constexpr int64_t DOWNTIME_WAIT_MS_MAX = 3'600'000;  // a longer wait would let daily restarts hide a dead daily job
constexpr int64_t EARLY_PING_MS = 5'000;             // the job's clock may be ahead

int64_t next_run_ms(const Monitor& monitor, int64_t after_ms) {
    return monitor.cron ? monitor.cron->next_after(after_ms) : after_ms + monitor.interval_ms;
}

std::string missed_run_reason(const Monitor& monitor, int64_t due_ms) {
    if (!monitor.cron)
        return fmt::format("no ping for more than {}", format_duration_ms(monitor.interval_ms + monitor.grace_ms));
    const DateTime at = date_time_at(due_ms, {.place = monitor.cron->zone()});
    return fmt::format("no ping within {} of the run scheduled for {}-{:02}-{:02} {:02}:{:02} {}",
                       format_duration_ms(monitor.grace_ms), at.year, at.month, at.day, at.hour, at.minute,
                       monitor.time_zone);
}

}  // namespace

Verdict judge_locations(const std::vector<LocationStatus>& locations, bool was_down) {
    Verdict out;
    size_t voters = 0;
    size_t down = 0;
    for (const LocationStatus& location : locations) {
        const CheckResult& result = location.result;
        if (!result.up && result.sequence != 0 && result.has_run) out.is_retrying = true;
        voters += result.up ? 1U : 0U;
        if (result.up == false)
            out.locations.append(down++ == 0 ? "" : ", ").append(location.location);
        else if (!out.reason.empty())
            continue;
        const bool names_location = !location.has_result && locations.size() > 1;
        out.reason = (names_location ? location.location + ": " : "") + result.error;
    }
    if (voters == 0 && was_down) return {false, "down at its last check; " + out.reason};
    if (voters > 0) out.up = 2 * down <= voters;
    return out;
}

std::string PingRecord::error() const {
    return has_failed ? fmt::format("the job reported a failure{}{}", detail.empty() ? "" : ": ", detail) : "";
}

std::string PingRecord::to_json() const {
    JsonWriter json;
    json.begin_object().field("finished_ms", finished_ms).field("failed", has_failed).field("started_ms", started_ms);
    if (!detail.empty()) json.field("detail", detail);
    return json.end_object().take();
}

Result<PingRecord> PingRecord::from_document(const catalog::Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json));
    return PingRecord{json.int_or("finished_ms", 0), json.bool_or("failed", false), json.int_or("started_ms", 0),
                      json.string_or("detail", "")};
}

int64_t ping_due_ms(const Monitor& monitor, const PingRecord& last, bool was_down) {
    if (last.finished_ms == 0) return next_run_ms(monitor, monitor.revision);
    if (!monitor.cron) return next_run_ms(monitor, last.finished_ms);
    // An edited schedule does not apply to the past, but an edit does not end an outage either.
    return next_run_ms(monitor, std::max(last.finished_ms + EARLY_PING_MS, was_down ? 0 : monitor.revision));
}

Verdict judge_heartbeat(const Monitor& monitor, const PingRecord& last, const HeartbeatContext& context) {
    if (last.has_failed) return {false, last.error()};
    if (!monitor.schedule_error.empty()) return {std::nullopt, monitor.schedule_error};
    const int64_t due_ms = ping_due_ms(monitor, last, context.was_down);
    const bool is_stuck = last.started_ms != 0 && context.now_ms - last.started_ms > monitor.grace_ms;
    if (!is_stuck && context.now_ms - due_ms <= monitor.grace_ms)
        return last.finished_ms == 0 ? Verdict{std::nullopt, "waiting for the first ping"} : Verdict{true, ""};
    const int64_t since_ms = context.available_since_ms;
    const int64_t last_heard_ms = is_stuck ? last.started_ms : last.finished_ms;
    if (!context.was_down && last_heard_ms < since_ms &&
        context.now_ms - std::min(next_run_ms(monitor, since_ms), since_ms + DOWNTIME_WAIT_MS_MAX) <= monitor.grace_ms)
        return {std::nullopt, "a ping is overdue, but may have been sent while Belfry was not running"};
    if (is_stuck) return {false, fmt::format("the job did not finish within {}", format_duration_ms(monitor.grace_ms))};
    return {false, missed_run_reason(monitor, due_ms)};
}

}  // namespace belfry::uptime
