#pragma once

#include "uptime/check_result.h"
#include "uptime/monitor.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace belfry::uptime {

/// The state of a monitor.
struct Verdict {
    std::optional<bool> up;  // none: paused, or not known
    std::string reason;
    std::string locations = {};  // those that are down, separated by commas
    bool is_retrying = false;    // a location has no state yet, because its first check has failed
};

struct LocationStatus {
    std::string location;
    CheckResult result;  // without a result, only `error` is set
    bool has_result = false;
};

/// Down if more than half of the locations that have a state say so. Only a successful check ends an outage, so an edit or a
/// silent agent does not resolve the alarm.
[[nodiscard]] Verdict judge_locations(const std::vector<LocationStatus>& locations, bool was_down);

/// What a job has last reported to its heartbeat monitor.
struct PingRecord {
    static constexpr std::string_view KIND = "monitor_ping";

    int64_t finished_ms = 0;  // 0: never
    bool has_failed = false;
    int64_t started_ms = 0;   // 0: the job is not running
    std::string detail = {};  // of a failure, such as "exit status 2"

    /// Empty after a success.
    [[nodiscard]] std::string error() const;
    [[nodiscard]] std::string to_json() const;
    [[nodiscard]] static Result<PingRecord> from_document(const catalog::Document& document);
};

struct HeartbeatContext {
    int64_t now_ms = 0;
    int64_t available_since_ms = 0;  // when Belfry last started, became the leader or resumed from a suspend
    bool was_down = false;
};

/// When the job's next run is expected.
[[nodiscard]] int64_t ping_due_ms(const Monitor& monitor, const PingRecord& last, bool was_down);
/// A ping may have been lost while Belfry was unavailable. An overdue monitor that was not down before therefore waits for the
/// job's next run, for at most an hour, and then for its grace period.
[[nodiscard]] Verdict judge_heartbeat(const Monitor& monitor, const PingRecord& last, const HeartbeatContext& context);

}  // namespace belfry::uptime
