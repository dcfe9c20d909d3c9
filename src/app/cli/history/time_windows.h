#pragma once

#include "base/json.h"
#include "config/flags.h"
#include "model/sample.h"

#include <functional>
#include <string>

namespace belfry::app {

/// The end of a range without --end: the year 2255, which still fits in nanoseconds.
inline constexpr int64_t OPEN_END_MS = 9'000'000'000'000;

/// From --start and the inclusive --end.
[[nodiscard]] Result<model::TimeRange> range_flags(const config::CommandLine& line);
/// `start=...&end=...&match[]=...` for Prometheus's API.
[[nodiscard]] std::string selection_params(model::TimeRange range, const std::vector<std::string>& selectors = {});

/// Divides a range into aligned windows, so that no request has to select the series of the whole history. The first and the last
/// window extend to the ends of the range, so nothing depends on the estimate of where the samples are.
class TimeWindows {
  public:
    using GetJson = std::function<Result<JsonView>(const std::string& path)>;

    /// Bisects for the oldest sample with Prometheus's label API.
    [[nodiscard]] static Result<TimeWindows> find(const GetJson& get, model::TimeRange range, int64_t window_ms);

    [[nodiscard]] model::TimeRange starting_at(int64_t from_ms) const;
    /// "42% (2026-12-18 14:00:00)"
    [[nodiscard]] std::string describe(int64_t position_ms) const;

  private:
    model::TimeRange populated_;
    int64_t end_ms_ = 0;
    int64_t window_ms_ = 0;
};

}  // namespace belfry::app
