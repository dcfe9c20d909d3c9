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
    /// From now on, all data counts as missing for `recovery_ms` after an outage, and after a pause between the calls of
    /// `note_running`: the machine was suspended or the process was stopped.
    void watch_for_suspend(int64_t recovery_ms);
    void note_running() const { (void)is_recovering(); }
    /// Samples cannot be stored at the moment.
    void note_outage();
    /// Only host metrics and Belfry's own are stored at the moment.
    void note_full_disk();
    [[nodiscard]] bool affects_metric(std::string_view metric) const;
    /// Null stands for a query of logs or traces.
    [[nodiscard]] bool affects(const promql::Expr* expr) const;

  private:
    [[nodiscard]] bool is_recovering() const;
    [[nodiscard]] bool has_gap(std::string_view name) const;
    [[nodiscard]] bool reads_gap(const promql::Expr& expr) const;

    const Clock& clock_;
    const std::function<bool()> affects_all_;
    mutable std::mutex mutex_;
    std::map<std::string, int64_t, std::less<>> until_ms_;  // by metric; monotonic
    int64_t recovery_ms_ = 0;
    // Updated by every reader, because any thread may be the first to wake up.
    mutable int64_t running_ms_ = 0;    // wall time
    mutable int64_t recovered_ms_ = 0;  // monotonic
};

}  // namespace belfry::alarm
