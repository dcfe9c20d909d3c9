#include "alarm/anomaly/preview.h"

#include <algorithm>

namespace belfry::alarm {
namespace {

constexpr int64_t PREVIEW_TIME_MS_MAX = 253'402'300'800'000;  // the year 10000

void add_preview_values(MonitorPreview::Series& series, std::span<const EvaluatedValue> values) {
    for (const EvaluatedValue& value : values) {
        series.times_ms.push_back(value.at_ms);
        series.values.push_back(value.value);
        series.verdicts.push_back(value.verdict);
    }
}

/// Missing data does not resolve an alarm.
void add_firing(MonitorPreview::Series& series, std::span<const EvaluatedValue> values, int64_t step_ms) {
    for (const EvaluatedValue& value : values) {
        const bool is_firing = value.verdict.level == Level::strong;
        if (is_firing && !series.is_firing) series.firing.push_back({.from_ms = value.at_ms, .to_ms = value.at_ms});
        if (is_firing) {
            const int64_t end_ms = value.at_ms + step_ms;
            series.firing_ms += end_ms - std::exchange(series.firing.back().to_ms, end_ms);
        }
        series.is_firing = is_firing;
    }
}

class PreviewReplay {
  public:
    PreviewReplay(const MonitorSources& sources, const PreviewRequest& request)
        : request_(request),
          deadline_(sources.limits, sources.clock, sources.client.disconnected),
          query_(sources, request.monitor),
          cadence_(query_.cadence(request.range.to_ms)) {}

    Result<MonitorPreview> run() {
        out_.step_ms = cadence_.step_ms;
        const int64_t steps = (request_.range.to_ms - request_.range.from_ms) / cadence_.step_ms;
        if (steps > TRAINING_STEPS_MAX)
            return make_error(Code::invalid, "from_ms to to_ms must span at most {} steps, not {}", TRAINING_STEPS_MAX,
                              steps);
        TRY(count_alarms());
        TRY(record_shown_series());
        return std::move(out_);
    }

  private:
    Status replay(const MonitorModel::Observer& observe) {
        const model::TimeRange& range = request_.range;
        // With an automatic step, it evaluates at the same times as the live monitor.
        const int64_t first_ms = range.from_ms - (request_.monitor.step_ms ? 0 : range.from_ms % cadence_.step_ms);
        MonitorModel models(query_, request_.config, cadence_, first_ms);
        TRY(models.probe(range.to_ms));
        while (models.next_ms() <= range.to_ms) {
            TRY(deadline_.check());
            const int64_t slice_ms = models.next_ms();
            const Status done = models.advance(range.to_ms, observe);
            if (done.ok()) continue;
            if (slice_ms >= first_ms || models.next_ms() == slice_ms) return done.error();
            out_.training_error = done.error().message;
        }
        return {};
    }

    /// To bound memory, it records the values of the first series only.
    Status count_alarms() {
        std::map<std::string, size_t> index_of;
        TRY(replay([&](model::LabelsView labels, const SeriesModel& state, std::span<const EvaluatedValue> values) {
            const size_t index = index_of.try_emplace(std::string(labels.bytes()), index_of.size()).first->second;
            out_.series.resize(index_of.size());
            MonitorPreview::Series& series = out_.series[index];
            add_firing(series, values, cadence_.step_ms);
            series.labels = model::Labels(labels);
            series.choice = state.choice();
            series.learning = state.learning();
            if (index < request_.shown_series_max) add_preview_values(series, values);
        }));
        out_.series_count = out_.series.size();
        for (const MonitorPreview::Series& series : out_.series) {
            out_.alarms += series.firing.size();
            out_.firing_ms += series.firing_ms;
        }
        std::ranges::stable_sort(out_.series, std::greater(), &MonitorPreview::Series::firing_ms);
        out_.series.resize(std::min(out_.series_count, request_.shown_series_max));
        return {};
    }

    Status record_shown_series() {
        std::map<std::string_view, MonitorPreview::Series*> unrecorded;
        for (MonitorPreview::Series& series : out_.series)
            if (series.values.empty()) unrecorded.emplace(series.labels.bytes(), &series);
        if (unrecorded.empty()) return {};
        return replay([&](model::LabelsView labels, const SeriesModel&, std::span<const EvaluatedValue> values) {
            if (const auto found = unrecorded.find(labels.bytes()); found != unrecorded.end())
                add_preview_values(*found->second, values);
        });
    }

    const PreviewRequest& request_;  // outlives this
    const query::Budget deadline_;
    const MonitorQuery query_;
    const Cadence cadence_;
    MonitorPreview out_;
};

}  // namespace

Result<MonitorPreview> preview_monitor(const MonitorSources& sources, const PreviewRequest& request) {
    const model::TimeRange& range = request.range;
    if (range.from_ms < 0 || range.from_ms >= range.to_ms || range.to_ms > PREVIEW_TIME_MS_MAX)
        return make_error(Code::invalid, "from_ms and to_ms must be ascending Unix timestamps in milliseconds");
    return PreviewReplay(sources, request).run();
}

Result<MonitorPreview> preview_monitor(const promql::Engine& engine,
                                       const Monitor& monitor,
                                       model::TimeRange range,
                                       size_t series_max,
                                       query::Context& context) {
    Monitor parsed = TRY(read_monitor(to_document(monitor)));
    parsed.tenant = context.tenant();
    return preview_monitor({.stores = {engine}, .clock = system_clock(), .limits = context.limits()},
                           {parsed, range, series_max});
}

}  // namespace belfry::alarm
