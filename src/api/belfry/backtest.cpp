#include "api/belfry/backtest.h"

#include "alarm/backtest/backtest_json.h"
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

/// A run fills the time before its first series with an OK that has no reason, although the state was unknown.
void drop_time_before_data(std::vector<alarm::BacktestSegment>& segments) {
    if (!segments.empty() && segments.front().state == model::AlarmState::ok && segments.front().reason.empty())
        segments.erase(segments.begin());
}

http::Response play(const BacktestApi& api, const http::Request& request) {
    auto wish = read_request(request);
    if (!wish.ok()) return http::error_response(wish.error());
    wish->range.to_ms = std::min(wish->range.to_ms, api.clock.now_ms());
    query::Context context = query_context(request, api.limits, api.clock);
    auto done = alarm::backtest(api.parts, *wish, context);
    if (!done.ok()) return http::error_response(done.error());
    // An expression that is not a comparison returns no series while it is OK.
    for (alarm::BacktestRun& run : done->runs)
        if (run.threshold || wish->definition.language == catalog::AlarmLanguage::monasca)
            drop_time_before_data(run.segments);
    JsonWriter json;
    alarm::write_backtest(json.begin_object(), *done);
    return http::json_response(json.end_object().take());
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
