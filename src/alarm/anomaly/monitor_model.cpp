#include "alarm/anomaly/monitor_model.h"

#include <algorithm>
#include <cmath>

namespace belfry::alarm {
namespace {

constexpr int64_t SLICE_STEPS_MAX = 1'440;
constexpr size_t SLICE_VALUES_MAX = 4'000'000;          // 64 MB
constexpr int64_t UNREADABLE_STEPS = 60;                // skipped if even one step exceeds a limit
constexpr int64_t BUFFERED_VALUES_MAX = 50'000'000;     // configured detectors are fitted to their whole history
constexpr int64_t COUNT_FORGET_MS = 15 * 86'400'000LL;  // rare events must be remembered to become normal

}  // namespace

MonitorModel::MonitorModel(const MonitorQuery& query,
                           const AnomalyConfig& config,
                           const Cadence& cadence,
                           int64_t first_ms)
    : query_(query),
      monitor_(query.monitor()),
      config_(config),
      cadence_(cadence),
      first_ms_(first_ms),
      is_count_(counts_events(monitor_.parsed)),
      reports_missing_(monitor_.has_default_detector() && monitor_.parsed.whole && !is_filtered(monitor_.parsed)),
      next_ms_(first_ms - monitor_.training_steps(cadence.step_ms) * cadence.step_ms),
      slice_steps_(SLICE_STEPS_MAX),
      initial_({.step_ms = cadence.step_ms, .sensitivity = monitor_.sensitivity, .tail = monitor_.detector.tail}) {}

Result<MonitorModel::Rows> MonitorModel::read(int64_t from_ms, int64_t last_ms) const {
    Rows rows = TRY(query_.read(from_ms, last_ms, cadence_));
    std::erase_if(rows, [&](const query::ResultSeries& row) {
        return std::ranges::none_of(row.samples.values,
                                    [&](double value) { return std::isfinite(value) && (value != 0 || !is_count_); });
    });
    if (rows.size() > config_.series_max)
        return make_error(Code::exhausted, "{} series, more than the limit of {} (anomaly.series_max)", rows.size(),
                          config_.series_max);
    return rows;
}

Status MonitorModel::probe(int64_t at_ms) {
    const Rows rows = TRY(read(at_ms, at_ms));
    probed_series_ = rows.size();
    const int64_t values = std::ssize(rows) * monitor_.training_steps(cadence_.step_ms);
    if (monitor_.has_default_detector() || values <= BUFFERED_VALUES_MAX) return {};
    return make_error(
        Code::exhausted,
        "training needs {} values, more than the limit of {}; lower training_ms or use the default detector", values,
        BUFFERED_VALUES_MAX);
}

Status MonitorModel::advance(int64_t until_ms, const Observer& observe) {
    if (is_training()) until_ms = std::min(until_ms, first_ms_ - 1);
    const auto fitting = static_cast<int64_t>(SLICE_VALUES_MAX / (std::max(probed_series_, size()) + 1)) + 1;
    const int64_t steps = std::min({slice_steps_, fitting, (until_ms - next_ms_) / cadence_.step_ms + 1});
    const int64_t last_ms = next_ms_ + (steps - 1) * cadence_.step_ms;
    Result<Rows> rows = read(next_ms_, last_ms);
    if (!rows.ok()) return handle_failure(std::move(rows).error(), steps, until_ms);
    evaluate(*rows, last_ms, observe);
    skip(last_ms);
    forget_series();
    slice_steps_ = std::min(SLICE_STEPS_MAX, slice_steps_ + slice_steps_ / 8 + 1);
    return {};
}

Status MonitorModel::handle_failure(Error error, int64_t steps, int64_t until_ms) {
    const bool is_over_limit =
        error.code == Code::exhausted || error.code == Code::timeout || query::is_pool_exhausted(error);
    if (is_over_limit && steps > 1) {
        slice_steps_ = steps / 2;
        return {};
    }
    if (error.code != Code::unavailable && error.code != Code::try_again)
        skip(std::min(until_ms, next_ms_ + (std::max(steps, UNREADABLE_STEPS) - 1) * cadence_.step_ms));
    return error;
}

void MonitorModel::skip(int64_t until_ms) {
    if (until_ms >= next_ms_) next_ms_ += ((until_ms - next_ms_) / cadence_.step_ms + 1) * cadence_.step_ms;
}

// Zeros count from the first event. If there was none before the monitor was created, none is normal.
void MonitorModel::start_counting(const Rows& rows, int64_t last_ms) {
    for (const query::ResultSeries& row : rows)
        for (size_t i = 0; i < row.samples.size(); ++i)
            if (row.samples.values[i] != 0) zeros_from_ms_ = std::min(zeros_from_ms_, row.samples.times_ms[i]);
    const bool began_with_events = zeros_from_ms_ <= std::max(monitor_.created_ms, next_ms_) && is_training();
    if (monitor_.created_ms == 0 || monitor_.created_ms > last_ms || began_with_events) return;
    zeros_from_ms_ = next_ms_;
    for (int64_t before = RobustDetector::WARMUP_VALUES; before > 0; --before)
        (void)initial_.see(next_ms_ - before * cadence_.step_ms, 0);
}

MonitorModel::Tracked& MonitorModel::track(const model::Labels& labels) {
    if (const auto found = series_.find(labels.bytes()); found != series_.end()) return found->second;
    if (!is_training() && !new_series_ms_) new_series_ms_ = next_ms_;
    const int64_t fade_ms = reports_missing_ ? replica_fade_ms(*monitor_.parsed.whole, labels.view()) : 0;
    Tracked fresh{.model = {monitor_, cadence_.step_ms, initial_, fade_ms},
                  .first_seen_ms = next_ms_,
                  .replica_group = replica_group_of(labels.view())};
    return series_.emplace(labels.bytes(), std::move(fresh)).first->second;
}

MonitorModel::GroupTimes MonitorModel::group_times(const Rows& rows, int64_t last_ms) {
    GroupTimes out;
    const auto note = [&](const Tracked& series, int64_t time_ms) {
        std::vector<int64_t>& times = out[series.replica_group];
        times.resize(static_cast<size_t>((last_ms - next_ms_) / cadence_.step_ms + 1));
        int64_t& seen_ms = times[static_cast<size_t>(std::max<int64_t>(0, time_ms - next_ms_) / cadence_.step_ms)];
        seen_ms = std::max(seen_ms, time_ms);
    };
    for (const auto& [labels, series] : series_)
        note(series, series.presence.last_ms());
    for (const query::ResultSeries& row : rows) {
        const Tracked& series = track(row.labels);
        for (size_t i = 0; i < row.samples.size(); ++i)
            if (std::isfinite(row.samples.values[i])) note(series, std::min(row.samples.times_ms[i], last_ms));
    }
    for (auto& [group, times] : out)
        for (size_t i = 1; i < times.size(); ++i)
            times[i] = std::max(times[i], times[i - 1]);
    return out;
}

void MonitorModel::evaluate(const Rows& rows, int64_t last_ms, const Observer& observe) {
    if (is_count_ && zeros_from_ms_ == INT64_MAX) start_counting(rows, last_ms);
    const GroupTimes groups = reports_missing_ && !is_training() ? group_times(rows, last_ms) : GroupTimes();
    for (const query::ResultSeries& row : rows)
        feed(track(row.labels), row, last_ms, groups, observe);
    if (!is_count_ && groups.empty()) return;
    for (auto& [labels, series] : series_) {
        if (series.presence.last_ms() >= next_ms_) continue;
        query::ResultSeries empty;
        empty.labels = model::Labels(model::LabelsView(labels));
        feed(series, empty, last_ms, groups, observe);
    }
    if (!is_count_) return;
    for (int64_t time_ms = std::max(next_ms_, zeros_from_ms_); time_ms <= last_ms; time_ms += cadence_.step_ms)
        (void)initial_.see(time_ms, 0);
}

void MonitorModel::feed(Tracked& series,
                        const query::ResultSeries& row,
                        int64_t last_ms,
                        const GroupTimes& groups,
                        const Observer& observe) {
    std::vector<EvaluatedValue> observed;
    const auto& times = row.samples.times_ms;
    size_t at = 0;
    for (int64_t time_ms = next_ms_; time_ms <= last_ms; time_ms += cadence_.step_ms) {
        while (at < times.size() && times[at] < time_ms)
            ++at;
        const bool is_present = at < times.size() && times[at] == time_ms && std::isfinite(row.samples.values[at]);
        const double value = is_present ? row.samples.values[at] : 0;
        if (is_present) series.presence.note_value(time_ms, cadence_.step_ms);
        if (time_ms <= series.model.last().at_ms) continue;  // rows that differ only in their metric name share a model
        if (is_count_ ? time_ms >= zeros_from_ms_ : is_present) {
            series.model.see({.time_ms = time_ms, .value = value}, is_training());
        } else {
            if (groups.empty()) continue;
            const auto step = static_cast<size_t>((time_ms - next_ms_) / cadence_.step_ms);
            const auto level = series.presence.judge_absence(series.model.last().verdict,
                                                             {.time_ms = time_ms,
                                                              .step_ms = cadence_.step_ms,
                                                              .replica_seen_ms = groups.at(series.replica_group)[step],
                                                              .usual_lifetime_ms = lifetimes_.usual_ms(time_ms),
                                                              .ingested_from_ms = ingested_from_ms_,
                                                              .retired_after_ms = config_.forget_ms});
            if (!level) continue;
            series.model.see_missing(time_ms, *level);
        }
        if (observe && !is_training()) observed.push_back(series.model.last());
    }
    if (!observed.empty()) observe(row.labels.view(), series.model, observed);
}

void MonitorModel::forget_series() {
    const int64_t forget_ms = is_count_ ? std::max(config_.forget_ms, COUNT_FORGET_MS) : config_.forget_ms;
    const int64_t retired_ms = next_ms_ - cadence_.step_ms - forget_ms;
    int64_t displaced_ms = 0;
    if (series_.size() > config_.series_max) {  // those that have been gone longest make room
        std::vector<int64_t> times;
        times.reserve(series_.size());
        for (const auto& [labels, series] : series_)
            times.push_back(series.presence.last_ms());
        std::ranges::sort(times, std::greater());
        displaced_ms = times[config_.series_max - 1];
    }
    std::erase_if(series_, [&](const auto& entry) {
        const Presence& presence = entry.second.presence;
        const bool has_ended = presence.last_ms() < std::max(displaced_ms, presence.is_reported() ? 0 : retired_ms);
        if (has_ended) lifetimes_.add(next_ms_, presence.lifetime_ms());
        return has_ended;
    });
}

bool MonitorModel::finds_backfill() {
    if (!new_series_ms_ || monitor_.training_ms == 0) return false;
    const int64_t appeared_ms = *std::exchange(new_series_ms_, std::nullopt);
    const int64_t before_ms = appeared_ms - RobustDetector::WARMUP_VALUES / 2 * cadence_.step_ms;
    const Result<Rows> rows = read(before_ms, before_ms);
    return rows.ok() && std::ranges::any_of(*rows, [&](const query::ResultSeries& row) {
               const auto found = series_.find(row.labels.bytes());
               return found != series_.end() && found->second.first_seen_ms >= appeared_ms;
           });
}

std::vector<MonitoredSeries> MonitorModel::current() const {
    std::vector<MonitoredSeries> out;
    out.reserve(series_.size());
    for (const auto& [labels, series] : series_)
        if (series.model.last().at_ms == next_ms_ - cadence_.step_ms)
            out.push_back(series.model.describe(model::LabelsView(labels)));
    return out;
}

}  // namespace belfry::alarm
