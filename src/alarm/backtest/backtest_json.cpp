#include "alarm/backtest/backtest_json.h"

namespace belfry::alarm {
namespace {

void write_backtest_run(JsonWriter& json, const BacktestRun& run) {
    json.begin_object().key("threshold");
    if (run.threshold)
        json.number(*run.threshold);
    else
        json.null();
    json.field("times", run.times()).field("rings", run.rings).field("total_ms", run.total_ms());
    json.key("segments").begin_array();
    for (const BacktestSegment& segment : run.segments) {
        json.begin_array().integer(segment.from_ms).integer(segment.to_ms);
        json.string(model::to_string(segment.state)).string(segment.reason).end_array();
    }
    json.end_array().end_object();
}

}  // namespace

void write_backtest(JsonWriter& json, const Backtest& result) {
    json.field("from_ms", result.range.from_ms).field("to_ms", result.range.to_ms);
    json.field("series", result.series).field("alarms", result.alarms).field("complete", result.complete).key("why");
    if (result.complete)
        json.null();
    else
        json.string(result.why);
    json.key("runs").begin_array();
    for (const BacktestRun& run : result.runs)
        write_backtest_run(json, run);
    json.end_array();
}

}  // namespace belfry::alarm
