#pragma once

#include "base/clock.h"
#include "query/promql/ast.h"

#include <functional>
#include <map>
#include <mutex>
#include <string>

namespace belfry::alarm {

/// Which recent data may be missing. The alarms that read it do not resolve, and fire only if that cannot be the cause. Any thread.
class DataGaps {
  public:
    /// `clock` outlives this. `affects_all` tells of an ingestion outage.
    DataGaps(const Clock& clock, std::function<bool()> affects_all)
        : clock_(clock), affects_all_(std::move(affects_all)) {}

    /// A recording rule has missed a sample, which counts for `duration_ms`.
    void note_missed_sample(const std::string& metric, int64_t duration_ms);
    [[nodiscard]] bool affects_metric(std::string_view metric) const;
    /// Null stands for a query of logs or traces.
    [[nodiscard]] bool affects(const promql::Expr* expr) const;

  private:
    [[nodiscard]] bool reads_gap(const promql::Expr& expr) const;

    const Clock& clock_;
    const std::function<bool()> affects_all_;
    mutable std::mutex mutex_;
    std::map<std::string, int64_t, std::less<>> until_ms_;  // by metric; monotonic
};

}  // namespace belfry::alarm
