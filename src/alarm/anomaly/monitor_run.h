#pragma once

#include "alarm/anomaly/monitor_model.h"
#include "alarm/anomaly/preview.h"
#include "alarm/rules/data_gaps.h"
#include "alarm/rules/group_run.h"
#include "alarm/rules/sample_sink.h"
#include "alarm/rules/schedule.h"

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace belfry::alarm {

/// What monitors are evaluated with; all outlive them.
struct MonitorParts {
    const promql::Engine& engine;
    Clock& clock;
    AnomalyConfig config;
    query::BudgetLimits limits;  // of each query
    int64_t wall_ms_max = 60'000;
    SampleSink write;
    const query::TraceSource* traces = nullptr;
    const query::LogSource* lines = nullptr;
    const DataGaps* gaps = nullptr;
};

struct MonitorView {
    std::shared_ptr<const Monitor> monitor;
    Health health = Health::unknown;  // until the first training has ended
    std::string last_error;
    std::string training_error;  // it works, but with less history or an older model
    int64_t step_ms = 0;
    int64_t evaluated_ms = 0;
    double duration_s = 0;
    uint64_t missed = 0;
    std::vector<MonitoredSeries> series;
    std::unordered_map<std::string, size_t> index_of;  // by the bytes of the written labels, without the metric name
};

/// One monitor on the schedule. It trains on stored history, so a restart forgets nothing.
class MonitorRun final : public Turn {
  public:
    MonitorRun(const MonitorParts& parts, std::shared_ptr<const Monitor> monitor);
    ~MonitorRun() override;

    void evaluate(int64_t at_ms) override;
    /// Continues the series of the monitor before an edit, so that its alarms see no gap.
    void take_over(MonitorRun& before);
    /// Marks its series as stale.
    void end(int64_t at_ms);
    [[nodiscard]] int64_t interval_ms() const override { return next_turn_in_ms_; }
    [[nodiscard]] int64_t next_due_ms(int64_t now_ms) const override;
    void clock_was_set(int64_t by_ms) override;
    void count_missed(uint64_t /*count*/) override {}  // it catches up, and counts the late steps itself
    void stop() override { stopped_->store(true); }
    [[nodiscard]] std::shared_ptr<const MonitorView> view() const;
    [[nodiscard]] const Monitor& monitor() const { return *monitor_; }

  private:
    [[nodiscard]] Status run_turn(int64_t at_ms);
    [[nodiscard]] Status plan_training(int64_t data_ms);
    [[nodiscard]] Status train(int64_t data_ms);
    [[nodiscard]] Status catch_up(int64_t data_ms);
    [[nodiscard]] Status write(int64_t at_ms);
    void publish();

    const MonitorParts& parts_;
    const std::shared_ptr<const Monitor> monitor_;
    const std::shared_ptr<std::atomic<bool>> stopped_ = std::make_shared<std::atomic<bool>>(false);
    const MonitorQuery query_;
    const int64_t tick_ms_;   // between writes, which must not exceed the lookback of their readers
    const int64_t delay_ms_;  // after a step: waits for late samples, and spreads the monitors
    int64_t next_turn_in_ms_;
    int64_t ingested_from_ms_;  // the end of the last ingestion outage, or the start, which may follow a downtime
    std::unique_ptr<MonitorModel> model_;
    std::unique_ptr<MonitorModel> trainee_;  // replaces `model_` when it has caught up
    bool has_partial_history_ = false;       // `model_` lacks slices that could not be read
    bool is_cadence_guessed_ = false;
    Status step_status_;      // of the last step, which may span many turns
    int64_t planned_ms_ = 0;  // when the need for a training was last checked
    int64_t trained_ms_ = 0;
    int64_t written_ms_ = 0;
    std::unordered_set<std::string> written_;  // the labels of the last write
    MonitorView status_;                       // without series
    double counted_ = 0;
    mutable std::mutex view_mutex_;  // guards view_
    std::shared_ptr<const MonitorView> view_;
};

}  // namespace belfry::alarm
