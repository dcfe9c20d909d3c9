#include "uptime/result_log.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/time.h"
#include "http/route_table.h"

#include <algorithm>
#include <cmath>

namespace belfry::uptime {
namespace {

constexpr std::string_view RESULT_SERVICE = "belfry-uptime";
constexpr uint64_t LISTED_RESULTS_MAX = 10'000;

Result<int64_t> range_bound_ns(const http::Request& request, std::string_view name, const TimeContext& context) {
    const std::string text = request.query.get(name).value_or("");
    int64_t time_ms = context.is_end ? context.now_ms + 1 : 0;
    if (!text.empty()) time_ms = TRY(read_time_ms(text, context).context("parameter {}", name));
    return std::clamp<int64_t>(time_ms, 0, INT64_MAX / 2'000'000) * 1'000'000;
}

Result<model::Matchers> result_streams(const std::string& monitor_id) {
    using model::Matcher;
    model::Matchers out;
    out.push_back(TRY(Matcher::make(Matcher::Op::equal, "service_name", std::string(RESULT_SERVICE))));
    out.push_back(TRY(Matcher::make(Matcher::Op::equal, "monitor_id", monitor_id)));
    return out;
}

Result<model::LogScan> result_scan(const http::Request& request, int64_t now_ms) {
    using model::Matcher;
    model::LogScan scan;
    scan.from_ns = TRY(range_bound_ns(request, "start", {.now_ms = now_ms}));
    scan.to_ns = TRY(range_bound_ns(request, "end", {.now_ms = now_ms, .is_end = true}));
    if (scan.to_ns < scan.from_ns) return make_error(Code::invalid, "the parameter end is before start");
    scan.streams = TRY(result_streams(request.path_params.at("id")));
    const std::string kind = lower(request.query.get("result").value_or(""));
    if (kind.empty()) return scan;
    if (kind != "success" && kind != "failure")
        return make_error(Code::invalid, "the parameter result must be success or failure");
    scan.streams.push_back(TRY(Matcher::make(Matcher::Op::equal, "result", kind)));
    return scan;
}

MonitorResult result_of_line(const model::LogLine& line) {
    MonitorResult out{.time_ms = line.time_ns / 1'000'000};
    if (line.stream.get("result") != "success") out.error = line.text;
    for (const model::Label& field : line.metadata) {
        if (field.name == "location") out.location = field.value;
        if (field.name == "duration_ms") out.duration_us = std::llround(parse_double(field.value).value_or(0) * 1e3);
    }
    return out;
}

void write_result_line(JsonWriter& json, const model::LogLine& line) {
    const MonitorResult result = result_of_line(line);
    json.begin_object().field("time_ms", result.time_ms).field("result", result.error.empty() ? "success" : "failure");
    json.field("reason", result.error);
    if (!result.location.empty()) json.field("location", result.location);
    if (result.duration_us > 0) json.field("duration_ms", static_cast<double>(result.duration_us) / 1e3);
    json.end_object();
}

Result<http::Response> get_results(const ResultApi& api, const http::Request& request) {
    TRY(api.states.status(request.identity.tenant, request.path_params.at("id")));
    const uint64_t limit = parse_uint(request.query.get("limit").value_or("100")).value_or(0);
    if (limit == 0 || limit > LISTED_RESULTS_MAX)
        return make_error(Code::invalid, "the parameter limit must be from 1 to {}", LISTED_RESULTS_MAX);
    const model::LogScan scan = TRY(result_scan(request, api.clock.now_ms()));
    query::Context context(request.identity.tenant, api.limits, api.clock,
                           {.disconnected = request.disconnected, .warnings = request.warnings});
    JsonWriter json;
    json.begin_object().key("results").begin_array();
    uint64_t count = 0;
    const auto visit = [&](const model::LogLine& line) {
        if (++count <= limit) write_result_line(json, line);
        return count <= limit;
    };
    TRY(api.logs.scan(context, scan, model::LogOrder::newest_first, visit));
    return http::json_response(json.end_array().field("truncated", count > limit).end_object().take());
}

}  // namespace

ResultLine line_of(const MonitorResult& result) {
    const bool is_success = result.error.empty();
    ResultLine out{.stream = {{"service_name", RESULT_SERVICE},
                              {"monitor_id", result.monitor->id},
                              {"monitor", result.monitor->name},
                              {"result", is_success ? "success" : "failure"},
                              {"level", is_success ? "info" : "warn"}},
                   .text = is_success ? "OK" : result.error};
    if (!result.location.empty()) out.fields.emplace_back("location", result.location);
    if (result.duration_us > 0)
        out.fields.emplace_back("duration_ms", format_double(static_cast<double>(result.duration_us) / 1e3));
    return out;
}

Status read_results(const query::LogSource& logs,
                    query::Context& context,
                    const std::string& monitor_id,
                    model::TimeRange range,
                    const std::function<void(MonitorResult)>& visit) {
    model::LogScan scan{.from_ns = range.from_ms * 1'000'000, .to_ns = range.to_ms * 1'000'000};
    scan.streams = TRY(result_streams(monitor_id));
    return logs.scan(context, scan, model::LogOrder::oldest_first, [&](const model::LogLine& line) {
        visit(result_of_line(line));
        return true;
    });
}

void add_result_route(http::Router& router, const ResultApi& api) {
    http::add_routes<ResultApi>(router, api,
                                {{"GET", "/api/v1/belfry/monitors/:id/results", http::Access::read, get_results}});
}

}  // namespace belfry::uptime
