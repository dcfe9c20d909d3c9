#pragma once

#include "alarm/anomaly/verdict.h"
#include "model/labels.h"
#include "query/promql/ast.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace belfry::alarm {

/// The longest duration that occurred twice in the last two weeks.
class RecurringDuration {
  public:
    /// Times do not decrease.
    void add(int64_t end_ms, int64_t duration_ms);
    /// With a margin; 0 if nothing has recurred.
    [[nodiscard]] int64_t usual_ms(int64_t now_ms) const;

  private:
    struct Occurrence {
        int64_t end_ms = 0;
        int64_t duration_ms = 0;
        int outlasted_by = 0;  // later occurrences
    };
    std::vector<Occurrence> occurrences_;  // only those that can still become the second longest
};

/// Equal for series that differ only in their instance, host, pod, container or version, and so replace each other.
[[nodiscard]] uint64_t replica_group_of(model::LabelsView labels);

/// How long a query's value falls after a replica has ended: the longest range of its `rate` and `increase` calls. 0 for a
/// series that names no replica.
[[nodiscard]] int64_t replica_fade_ms(const promql::Expr& query, model::LabelsView labels);

/// Decides whether it is an anomaly that a series has no value.
class Presence {
  public:
    /// What is known about the other series of the query at one step.
    struct Surroundings {
        int64_t time_ms = 0;
        int64_t step_ms = 0;
        int64_t replica_seen_ms = 0;    // the last value in the series' replica group
        int64_t usual_lifetime_ms = 0;  // of the series that have ended
        int64_t ingested_from_ms = 0;   // the end of the last ingestion outage
        int64_t retired_after_ms = 0;
    };

    /// Times do not decrease.
    void note_value(int64_t time_ms, int64_t step_ms);
    /// For each step without a value. `last` is the verdict on the last value. Returns nothing if there is nothing to report.
    [[nodiscard]] std::optional<Level> judge_absence(const Verdict& last, const Surroundings& now);

    [[nodiscard]] int64_t last_ms() const { return last_ms_; }
    [[nodiscard]] int64_t lifetime_ms() const { return last_ms_ - first_ms_; }
    [[nodiscard]] bool is_reported() const { return reported_steps_ > 0; }

  private:
    [[nodiscard]] bool is_missing(const Verdict& last, const Surroundings& now) const;

    int64_t first_ms_ = 0;
    int64_t last_ms_ = 0;
    RecurringDuration gaps_;
    int reported_steps_ = 0;  // left until an absence that has become normal is no longer reported
};

}  // namespace belfry::alarm
