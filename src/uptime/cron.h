#pragma once

#include "base/result.h"
#include "base/time_zone.h"

#include <cstdint>
#include <memory>
#include <string_view>

namespace belfry::uptime {

/// A five-field crontab schedule in a time zone. Daylight saving time follows cron(8): a job at a fixed time runs right after a
/// gap that skips it, and only once in a repeated hour. A job whose minute or hour begins with `*` follows the wall clock.
class CronSchedule {
  public:
    /// A null zone is UTC. Rejects a schedule that never runs.
    [[nodiscard]] static Result<CronSchedule> parse(std::string_view text,
                                                    std::shared_ptr<const TimeZone> zone = nullptr);

    /// The first run after `time_ms`, which is not negative; `NEVER_MS` if there is none.
    [[nodiscard]] int64_t next_after(int64_t time_ms) const;
    [[nodiscard]] const std::shared_ptr<const TimeZone>& zone() const { return zone_; }

    static constexpr int64_t NEVER_MS = INT64_MAX / 2;

  private:
    // Times are minutes since the epoch, in UTC unless they are called local.
    [[nodiscard]] int64_t offset_at(int64_t minute) const;
    /// 0 if the local minute matches; otherwise a number of minutes that contain no match.
    [[nodiscard]] int64_t minutes_to_skip(int64_t local) const;
    [[nodiscard]] bool is_repeated(int64_t minute) const;

    // Bit N is set if the value N matches.
    uint64_t minutes_ = 0;
    uint64_t hours_ = 0;
    uint64_t days_ = 0;
    uint64_t months_ = 0;
    uint64_t weekdays_ = 0;
    bool is_fixed_time_ = false;
    bool either_day_matches_ = false;  // both the day of the month and the day of the week are restricted
    std::shared_ptr<const TimeZone> zone_;
};

}  // namespace belfry::uptime
