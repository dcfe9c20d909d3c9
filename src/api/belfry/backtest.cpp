#include "api/belfry/backtest.h"

#include "api/query_context.h"
#include "base/json.h"
#include "http/route_table.h"

namespace belfry::api {
namespace {

Result<alarm::BacktestRequest> read_request(const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    if (!body.is_object())
        return make_error(Code::invalid,
                          "a backtest must be {{\"language\",\"expression\",\"from_ms\",\"to_ms\",...}}");
    const catalog::Document document{.kind = std::string(catalog::ALARM_DEFINITION),
                                     .id = "backtest",
                                     .tenant = request.identity.tenant,
                                     .name = "backtest",
                                     .json = request.body};
    auto definition = catalog::read_alarm_definition(document);
    if (!definition.ok())
        return make_error(Code::invalid,
                          "language must be monasca, promql or logql, expression must not be empty, and severity and "
                          "no_data must be valid for an alarm definition");
    alarm::BacktestRequest out;
    out.definition = std::move(*definition);
    const auto from_ms = body.get("from_ms").as_int();
    const auto to_ms = body.get("to_ms").as_int();
    if (!from_ms || !to_ms)
        return make_error(Code::invalid, "from_ms and to_ms must be Unix timestamps in milliseconds");
    out.range = {.from_ms = *from_ms, .to_ms = *to_ms};
    const JsonView also = body.get("also");
    for (size_t i = 0; i < also.size(); ++i) {
        const auto threshold = also.at(i).as_double();
        if (!threshold) return make_error(Code::invalid, "the field also must be a list of numbers");
        out.also.push_back(*threshold);
    }
    return out;
}

/// The play fills the time before the first series with an OK that has no reason. Nothing was OK then: it is left out.
/// An expression that is no comparison says nothing of series that are well, so its OK stays.
bool is_before_data(const alarm::BacktestRun& run, const alarm::BacktestSegment& segment, bool tells_absence) {
    return tells_absence && &segment == run.segments.data() && segment.state == model::AlarmState::ok &&
           segment.reason.empty();
}

void write_run(JsonWriter& json, const alarm::BacktestRun& run, bool tells_absence) {
    json.begin_object().key("threshold");
    if (run.threshold)
        json.number(*run.threshold);
    else
        json.null();
    json.field("times", run.times()).field("rings", run.rings).field("total_ms", run.total_ms());
    json.key("segments").begin_array();
    for (const alarm::BacktestSegment& s : run.segments) {
        if (is_before_data(run, s, tells_absence)) continue;
        json.begin_array()
            .integer(s.from_ms)
            .integer(s.to_ms)
            .string(model::to_string(s.state))
            .string(s.reason)
            .end_array();
    }
    json.end_array().end_object();
}

http::Response play(const BacktestApi& api, const http::Request& request) {
    auto wish = read_request(request);
    if (!wish.ok()) return http::error_response(wish.error());
    wish->range.to_ms = std::min(wish->range.to_ms, api.clock.now_ms());
    query::Context context = query_context(request, api.limits, api.clock);
    const auto done = alarm::backtest(api.parts, *wish, context);
    if (!done.ok()) return http::error_response(done.error());
    JsonWriter json;
    json.begin_object().field("from_ms", done->range.from_ms).field("to_ms", done->range.to_ms);
    json.field("series", done->series).field("alarms", done->alarms).field("complete", done->complete).key("why");
    if (done->complete)
        json.null();
    else
        json.string(done->why);
    json.key("runs").begin_array();
    const bool monasca = wish->definition.language == catalog::AlarmLanguage::monasca;
    for (const alarm::BacktestRun& run : done->runs)
        write_run(json, run, monasca || run.threshold.has_value());
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace

void add_backtest_routes(http::Router& router, const BacktestApi& api) {
    using http::Access;
    const http::RouteTable<BacktestApi> rows = {
        {"POST", "/api/v1/belfry/alarm-definitions/backtest", Access::read, play},
    };
    http::add_routes(router, api, rows);
}

}  // namespace belfry::api
