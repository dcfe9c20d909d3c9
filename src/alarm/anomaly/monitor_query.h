#pragma once

#include "alarm/anomaly/monitor.h"
#include "alarm/rules/ask.h"

#include <cstdint>
#include <string>

namespace belfry::alarm {

/// What a monitor's queries read, and on whose behalf. The references outlive its users.
struct MonitorSources {
    Asked stores;
    const Clock& clock;
    query::BudgetLimits limits = {};  // of each query
    query::Client client = {};
};

/// How a monitor samples its query: at multiples of the step.
struct Cadence {
    int64_t step_ms = MONITOR_STEP_MS_DEFAULT;
    int64_t lookback_ms = promql::LOOKBACK_MS_DEFAULT;
    bool is_guess = false;  // there were too few samples to measure their interval
};

/// The query of a monitor from `read_monitor`, in any language.
class MonitorQuery {
  public:
    /// `monitor` outlives this.
    MonitorQuery(MonitorSources sources, const Monitor& monitor) : sources_(std::move(sources)), monitor_(monitor) {}

    [[nodiscard]] const Monitor& monitor() const { return monitor_; }
    /// The monitor's own step, or else the interval of the samples before `at_ms`, from a minute to an hour.
    [[nodiscard]] Cadence cadence(int64_t at_ms) const;
    /// The series without their metric names. Each call has its own query budget.
    [[nodiscard]] Result<std::vector<query::ResultSeries>> read(int64_t first_ms,
                                                                int64_t last_ms,
                                                                const Cadence& cadence) const;

  private:
    [[nodiscard]] std::optional<int64_t> interval_of(const promql::Expr& expr, int64_t at_ms) const;
    [[nodiscard]] std::optional<int64_t> sample_interval(const promql::VectorSelector& selector, int64_t at_ms) const;

    const MonitorSources sources_;
    const Monitor& monitor_;
};

}  // namespace belfry::alarm
