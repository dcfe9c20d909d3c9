#include "alarm/anomaly/monitor_run.h"

#include "alarm/anomaly/stats.h"
#include "base/hash.h"

#include <cmath>

namespace belfry::alarm {
namespace {

constexpr int64_t TRAINING_TURN_MS = 1'000;  // then it yields its thread to other evaluations
constexpr int64_t PLAN_EVERY_TICKS = 10;
constexpr int64_t CATCH_UP_STEPS_MAX = 1'440;  // after a longer pause, it retrains
constexpr std::string_view EXPECTED = "belfry_anomaly_expected";
constexpr std::string_view LOWER = "belfry_anomaly_lower";
constexpr std::string_view UPPER = "belfry_anomaly_upper";
constexpr std::string_view SCORE = "belfry_anomaly_score";
constexpr std::string_view UNTIL = "belfry_forecast_seconds_until";

MonitorSources background_sources(const MonitorParts& parts, std::shared_ptr<const std::atomic<bool>> stopped) {
    MonitorSources out{
        .stores = {parts.engine, parts.traces, parts.lines}, .clock = parts.clock, .limits = parts.limits};
    if (out.limits.wall_ms_max == 0 || out.limits.wall_ms_max > parts.wall_ms_max)
        out.limits.wall_ms_max = parts.wall_ms_max;
    out.client.disconnected = std::move(stopped);
    return out;
}

model::Labels written_labels(const Monitor& monitor, const model::Labels& series) {
    model::LabelsBuilder labels(series.view());
    if (const std::string_view own = series.get(ANOMALY_MONITOR_LABEL); !own.empty())
        labels.set("exported_monitor", own);
    for (const auto& [name, value] : monitor.labels)
        labels.set(name, value);
    labels.set(ANOMALY_MONITOR_LABEL, monitor.name);
    return labels.build();
}

void add_monitor_samples(const MonitoredSeries& series,
                         model::LabelsView written,
                         int64_t at_ms,
                         std::vector<RuleSample>& out) {
    model::LabelsBuilder labels(written);
    const auto add = [&](std::string_view name, double value) {
        if (std::isnan(value) || (std::isinf(value) && name != UNTIL)) return;
        labels.set(model::METRIC_NAME, name);
        out.push_back({.labels = labels.build(), .time_ms = at_ms, .value = value, .histogram = nullptr});
    };
    add(EXPECTED, series.verdict.expected);
    add(LOWER, series.verdict.bands.lower_weak);
    add(UPPER, series.verdict.bands.upper_weak);
    add(SCORE, series.verdict.score);
    add(ANOMALY_LEVEL_METRIC, level_value(series.verdict.level));
    if (series.seconds_until) add(UNTIL, *series.seconds_until);
}

}  // namespace

MonitorRun::MonitorRun(const MonitorParts& parts, std::shared_ptr<const Monitor> monitor)
    : parts_(parts),
      monitor_(std::move(monitor)),
      query_(background_sources(parts, stopped_), *monitor_),
      tick_ms_(std::min(monitor_->step_ms.value_or(MONITOR_STEP_MS_DEFAULT), MONITOR_STEP_MS_DEFAULT)),
      delay_ms_(tick_ms_ / 12 + static_cast<int64_t>(hash64(monitor_->id) % static_cast<uint64_t>(tick_ms_ / 4))),
      next_turn_in_ms_(tick_ms_),
      ingested_from_ms_(parts.clock.now_ms()) {
    status_.monitor = monitor_;
    status_.step_ms = monitor_->step_ms.value_or(MONITOR_STEP_MS_DEFAULT);
    publish();
}

MonitorRun::~MonitorRun() {
    anomaly_series.add(-counted_);
}

// A new or edited monitor starts at once. After a restart, the trainings are spread out.
int64_t MonitorRun::next_due_ms(int64_t now_ms) const {
    return now_ms - monitor_->updated_ms < tick_ms_ ? now_ms : now_ms + delay_ms_;
}

// The default detector learns continuously, so it retrains only if the history or the sample interval has changed.
Status MonitorRun::plan_training(int64_t data_ms) {
    if (trainee_ || (model_ && data_ms - planned_ms_ < PLAN_EVERY_TICKS * tick_ms_)) return {};
    planned_ms_ = data_ms;
    const bool is_due = data_ms - trained_ms_ >= parts_.config.choose_again_ms;
    const bool is_needed = !model_ || model_->finds_backfill() ||
                           (is_due && (!monitor_->has_default_detector() || !status_.training_error.empty()));
    if (!is_needed && !is_due && !is_cadence_guessed_) return {};
    const Cadence cadence = query_.cadence(data_ms);
    is_cadence_guessed_ = cadence.is_guess;
    if (is_needed || is_due) trained_ms_ = data_ms;
    if (!is_needed && (cadence.is_guess || cadence.step_ms == model_->cadence().step_ms)) return {};
    const int64_t first_ms = data_ms - data_ms % cadence.step_ms;
    auto trainee = std::make_unique<MonitorModel>(query_, parts_.config, cadence, first_ms);
    TRY(trainee->probe(first_ms));
    trainee->expect_values_from(ingested_from_ms_);
    trainee_ = std::move(trainee);
    status_.training_error.clear();
    return {};
}

Status MonitorRun::train(int64_t data_ms) {
    TRY(plan_training(data_ms));
    if (!trainee_) return {};
    const int64_t yield_ms = parts_.clock.monotonic_ms() + TRAINING_TURN_MS;
    while (trainee_->next_ms() <= data_ms) {
        if (stopped_->load() || parts_.clock.monotonic_ms() >= yield_ms) {
            next_turn_in_ms_ = TRAINING_TURN_MS;
            return {};
        }
        const int64_t slice_ms = trainee_->next_ms();
        const Status done = trainee_->advance(data_ms).context("training");
        if (done.ok()) continue;
        if (trainee_->next_ms() == slice_ms) return done.error();  // the next turn retries the slice
        status_.training_error = done.error().message;
        if (!model_ || has_partial_history_) continue;
        trainee_.reset();
        return done.error();
    }
    model_ = std::move(trainee_);
    step_status_ = {};
    has_partial_history_ = !status_.training_error.empty();
    status_.step_ms = model_->cadence().step_ms;
    anomaly_trainings.add(model_->size());
    return {};
}

Status MonitorRun::catch_up(int64_t data_ms) {
    const int64_t due_ms = model_->next_ms();
    if (due_ms > data_ms) return step_status_;
    // An ingestion outage is not a drop in traffic.
    if (parts_.gaps != nullptr && parts_.gaps->affects(monitor_->parsed.whole.get())) {
        model_->skip(data_ms);
        ingested_from_ms_ = data_ms;
    }
    model_->expect_values_from(ingested_from_ms_);
    step_status_ = {};
    while (step_status_.ok() && model_->next_ms() <= data_ms)
        step_status_ = model_->advance(data_ms);
    if (step_status_.ok()) status_.missed += static_cast<uint64_t>((data_ms - due_ms) / status_.step_ms);
    return step_status_;
}

Status MonitorRun::write(int64_t at_ms) {
    at_ms = std::max(at_ms, written_ms_ + 1);
    std::vector<RuleSample> samples;
    const std::shared_ptr<const MonitorView> now = view();
    for (const auto& [labels, index] : now->index_of)
        add_monitor_samples(now->series[index], model::LabelsView(labels), at_ms, samples);
    std::unordered_set<std::string> written(samples.size());
    for (const RuleSample& sample : samples)
        written.insert(sample.labels.bytes());
    for (const std::string& bytes : written_) {
        if (written.contains(bytes)) continue;
        samples.push_back({.labels = model::Labels(model::LabelsView(bytes)),
                           .time_ms = at_ms,
                           .value = model::stale_nan(),
                           .histogram = nullptr});
    }
    written_ms_ = at_ms;
    if (samples.empty()) return {};
    const SinkOutcome outcome = TRY(parts_.write(monitor_->tenant, samples).context("writing"));
    written_ = std::move(written);
    if (outcome.refused > 0)
        return make_error(Code::exhausted, "{} samples were rejected: {}", outcome.refused, outcome.first_message);
    return {};
}

Status MonitorRun::run_turn(int64_t at_ms) {
    const int64_t data_ms = at_ms - delay_ms_;
    next_turn_in_ms_ = tick_ms_ - data_ms % tick_ms_;
    if (model_ && data_ms - model_->next_ms() > CATCH_UP_STEPS_MAX * status_.step_ms) model_.reset();
    Status trained = train(data_ms);
    if (!model_) return trained;
    if (!trained.ok() && !trainee_) status_.training_error = trained.error().message;
    if (trainee_ && (written_ms_ - delay_ms_) / tick_ms_ == data_ms / tick_ms_) return {};
    TRY(catch_up(data_ms));
    status_.evaluated_ms = at_ms;
    publish();  // before the write, so that an alarm finds the values behind a new level
    anomaly_values.add(view()->series.size());
    return write(at_ms);
}

void MonitorRun::evaluate(int64_t at_ms) {
    if (stopped_->load()) return;
    const int64_t start_ns = parts_.clock.monotonic_ns();
    const Status done = run_turn(at_ms);
    if (stopped_->load()) return;
    const int64_t took_ns = parts_.clock.monotonic_ns() - start_ns;
    anomaly_evaluations.add();
    anomaly_duration.observe_ns(took_ns);
    if (!done.ok()) anomaly_failures.add();
    status_.duration_s = static_cast<double>(took_ns) / 1e9;
    status_.health = !done.ok() ? Health::bad : model_ ? Health::good : Health::unknown;
    status_.last_error = done.ok() ? std::string() : done.error().message;
    publish();
}

void MonitorRun::clock_was_set(int64_t by_ms) {
    if (by_ms > 0) return;
    model_.reset();
    trainee_.reset();
    written_ms_ = 0;
    ingested_from_ms_ += by_ms;
}

void MonitorRun::take_over(MonitorRun& before) {
    written_ = std::move(before.written_);
    written_ms_ = before.written_ms_;
    ingested_from_ms_ = before.ingested_from_ms_;
}

void MonitorRun::end(int64_t at_ms) {
    model_.reset();
    publish();
    (void)write(at_ms);
}

void MonitorRun::publish() {
    auto next = std::make_shared<MonitorView>(status_);
    if (model_) next->series = model_->current();
    for (size_t i = 0; i < next->series.size(); ++i)
        next->index_of.emplace(written_labels(*monitor_, next->series[i].labels).bytes(), i);
    const auto count = static_cast<double>(model_ ? model_->size() : 0);
    anomaly_series.add(count - std::exchange(counted_, count));
    const std::lock_guard lock(view_mutex_);
    view_ = std::move(next);
}

std::shared_ptr<const MonitorView> MonitorRun::view() const {
    const std::lock_guard lock(view_mutex_);
    return view_;
}

}  // namespace belfry::alarm
