#pragma once

#include "alarm/anomaly/absence.h"
#include "alarm/anomaly/anomaly_config.h"
#include "alarm/anomaly/monitor_query.h"
#include "alarm/anomaly/series_model.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

namespace belfry::alarm {

/// The models of all series of a monitor, and the next step that they have not seen. Training, live evaluation and back-tests
/// all advance it, so they agree. One thread at a time.
class MonitorModel {
  public:
    /// Receives a series' values of one slice, except for training values.
    using Observer = std::function<void(model::LabelsView, const SeriesModel&, std::span<const EvaluatedValue>)>;

    /// Begins with the training history before the step `first_ms`. `query` outlives this.
    MonitorModel(const MonitorQuery& query, const AnomalyConfig& config, const Cadence& cadence, int64_t first_ms);

    [[nodiscard]] const Cadence& cadence() const { return cadence_; }
    [[nodiscard]] int64_t next_ms() const { return next_ms_; }
    [[nodiscard]] bool is_training() const { return next_ms_ < first_ms_; }
    [[nodiscard]] size_t size() const { return series_.size(); }

    /// Fails if the query cannot be evaluated at that time, before any training is spent on it.
    [[nodiscard]] Status probe(int64_t at_ms);
    /// Evaluates the next slice of the steps up to `until_ms`, or shortens the slice if it exceeds a query limit. After an
    /// error that a retry cannot fix, `next_ms` has skipped the slice.
    [[nodiscard]] Status advance(int64_t until_ms, const Observer& observe = {});
    /// Leaves out the steps up to `until_ms`.
    void skip(int64_t until_ms);
    /// Until then, ingestion may have been down, so a series without values was not missing.
    void expect_values_from(int64_t time_ms) { ingested_from_ms_ = std::max(ingested_from_ms_, time_ms); }
    /// Whether a series that has appeared since the last call has older samples, which need a new training.
    [[nodiscard]] bool finds_backfill();
    /// The series that had a value at the last step, or are reported as missing.
    [[nodiscard]] std::vector<MonitoredSeries> current() const;

  private:
    struct Tracked {
        SeriesModel model;
        int64_t first_seen_ms = 0;
        uint64_t replica_group = 0;
        Presence presence = {};
    };
    using Rows = std::vector<query::ResultSeries>;
    /// By replica group and step of a slice: the time of the group's last value.
    using GroupTimes = std::unordered_map<uint64_t, std::vector<int64_t>>;

    [[nodiscard]] Result<Rows> read(int64_t from_ms, int64_t last_ms) const;
    [[nodiscard]] Status handle_failure(Error error, int64_t steps, int64_t until_ms);
    void start_counting(const Rows& rows, int64_t last_ms);
    void evaluate(const Rows& rows, int64_t last_ms, const Observer& observe);
    [[nodiscard]] Tracked& track(const model::Labels& labels);
    [[nodiscard]] GroupTimes group_times(const Rows& rows, int64_t last_ms);
    void feed(Tracked& series,
              const query::ResultSeries& row,
              int64_t last_ms,
              const GroupTimes& groups,
              const Observer& observe);
    void forget_series();

    const MonitorQuery& query_;
    const Monitor& monitor_;
    const AnomalyConfig config_;
    const Cadence cadence_;
    const int64_t first_ms_;
    const bool is_count_;  // of log lines or spans: a missing value is 0
    const bool reports_missing_;
    int64_t next_ms_;
    int64_t ingested_from_ms_ = 0;
    RecurringDuration lifetimes_;  // of the forgotten series
    int64_t slice_steps_;
    size_t probed_series_ = 0;
    int64_t zeros_from_ms_ = INT64_MAX;      // of a count; before it, nothing may have been ingested
    RobustDetector initial_;                 // for new series; that of a count has seen zeros
    std::optional<int64_t> new_series_ms_;   // the first appearance since `finds_backfill`
    std::map<std::string, Tracked> series_;  // by the bytes of their labels
};

}  // namespace belfry::alarm
