#pragma once

#include "incident/tracker.h"
#include "insight/findings.h"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace belfry::incident {

/// Decides which alarms are analyzed when, within `insights.cpu_percent`. Alarms that began at about the same time share
/// one examination of the data. One thread at a time.
class AnalysisScheduler {
  public:
    struct Parts {
        const Clock& clock;  // the references outlive this
        const insight::InsightConfig& config;
        Tracker& tracker;
        /// Aligns the windows to the onset in the alarm's subject. Returns nothing if it was canceled.
        std::function<std::optional<insight::Findings>(const Firing& lead, const insight::Windows&)> examine;
        /// Returns the report's ID.
        std::function<std::string(const Firing&, int64_t at_ms, insight::Report)> store;
        std::function<int64_t()> cpu_ns;  // of the calling thread
    };
    explicit AnalysisScheduler(Parts parts) : parts_(std::move(parts)) {}

    /// Whether `step` may have work. It only compares numbers.
    [[nodiscard]] bool is_due() const;
    /// Analyzes at most one batch of alarms.
    void step();

  private:
    /// The most urgent alarm, then those that can share its examination.
    [[nodiscard]] std::vector<FiringPtr> next_batch(int64_t now_ms);
    void analyze(const std::vector<FiringPtr>& batch, int64_t now_ms);

    const Parts parts_;
    uint64_t seen_version_ = 0;
    int64_t next_due_ms_ = INT64_MAX;
    // Monotonic times.
    int64_t paused_until_ms_ = INT64_MIN;
    int64_t budget_spent_until_ms_ = INT64_MIN;
    std::map<std::string, int64_t> served_ms_;  // by tenant
};

}  // namespace belfry::incident
