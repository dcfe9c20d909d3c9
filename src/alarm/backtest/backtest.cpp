#include "alarm/backtest/backtest.h"

namespace belfry::alarm {

void BacktestRun::append(BacktestSegment segment) {
    if (segment.from_ms >= segment.to_ms) return;
    if (!segments.empty() && segments.back().state == segment.state) {
        segments.back().to_ms = segment.to_ms;
        return;
    }
    if (segment.state == model::AlarmState::alarm) ++rings;
    segments.push_back(std::move(segment));
}

uint64_t BacktestRun::times() const {
    uint64_t out = 0;
    for (const BacktestSegment& s : segments)
        out += s.state == model::AlarmState::alarm ? 1 : 0;
    return out;
}

int64_t BacktestRun::total_ms() const {
    int64_t out = 0;
    for (const BacktestSegment& s : segments)
        out += s.state == model::AlarmState::alarm ? s.to_ms - s.from_ms : 0;
    return out;
}

Backtest single_alarm_backtest(BacktestRun run, std::string caveat) {
    Backtest out{.range = {.from_ms = 0, .to_ms = 0}, .complete = caveat.empty()};
    out.why = std::move(caveat);
    if (!run.segments.empty()) {
        out.range = {.from_ms = run.segments.front().from_ms, .to_ms = run.segments.back().to_ms};
        out.series = out.alarms = 1;
    }
    out.runs.push_back(std::move(run));
    return out;
}

Result<Backtest> backtest(const BacktestParts& parts, const BacktestRequest& request, query::Context& context) {
    if (request.range.from_ms >= request.range.to_ms) return make_error(Code::invalid, "from_ms must be before to_ms");
    if (request.also.size() > BACKTEST_THRESHOLDS_MAX)
        return make_error(Code::invalid, "the field also accepts at most {} thresholds", BACKTEST_THRESHOLDS_MAX);
    return request.definition.language == catalog::AlarmLanguage::monasca ? backtest_threshold(parts, request, context)
                                                                          : backtest_query(parts, request, context);
}

}  // namespace belfry::alarm
