#include "uptime/backtest_routes.h"

#include "alarm/backtest/backtest_json.h"
#include "base/url_secrets.h"
#include "http/access.h"
#include "http/route_table.h"
#include "uptime/checker.h"
#include "uptime/replay.h"

#include <algorithm>

namespace belfry::uptime {
namespace {

constexpr int64_t REPLAY_MS_MAX = 7 * 86'400'000LL;
constexpr int64_t REPLAY_RESULTS_MAX = 200'000;  // shortens the range for a frequent check

/// Credentials are not compared, because a reader could then test a guess.
bool has_same_criteria(const Monitor& a, const Monitor& b) {
    return a.keyword == b.keyword && a.request.accepted_statuses == b.request.accepted_statuses &&
           a.verify_tls == b.verify_tls && a.follow_redirects == b.follow_redirects &&
           a.certificate_days == b.certificate_days;
}

bool covers_locations(const Monitor& recorder, const Monitor& draft) {
    return std::ranges::all_of(draft.locations, [&](const std::string& name) { return recorder.runs_at(name); });
}

/// Query values are not compared for a reader, who could otherwise confirm a guessed token.
bool has_same_target(const Monitor& a, const Monitor& b, bool compares_secrets) {
    if (a.type != b.type || a.target.empty()) return false;
    return compares_secrets && !is_masked_url(b.target) ? a.target == b.target
                                                        : masked_url(a.target) == masked_url(b.target);
}

/// The monitor of the same target whose results fit the draft best.
std::optional<Monitor> find_recorder(const MonitorBook& monitors, const Monitor& draft, bool compares_secrets) {
    const auto fit = [&](const Monitor& other) {
        return std::tuple(has_same_criteria(other, draft), covers_locations(other, draft), -other.revision);
    };
    std::optional<Monitor> best;
    for (MonitorStatus& status : monitors.statuses(draft.tenant))
        if (status.monitor.enabled && has_same_target(status.monitor, draft, compares_secrets) &&
            (!best || fit(status.monitor) > fit(*best)))
            best = std::move(status.monitor);
    return best;
}

Result<alarm::Backtest> replay_results(const BacktestApi& api,
                                       query::Context& context,
                                       const Monitor& draft,
                                       const Monitor& recorder) {
    const int64_t now_ms = api.clock.now_ms();
    const int64_t length_ms =
        std::min<int64_t>(REPLAY_MS_MAX, REPLAY_RESULTS_MAX / std::ssize(recorder.locations) * recorder.interval_ms);
    // Results do not name their target, which the last edit may have changed.
    const model::TimeRange range{.from_ms = std::max(recorder.revision, now_ms - length_ms), .to_ms = now_ms};
    const bool has_locations = covers_locations(recorder, draft);
    Replay replay(draft, recorder);
    const auto add = [&](MonitorResult result) {
        if (!has_locations || std::ranges::count(draft.locations, result.location) > 0) replay.add(std::move(result));
    };
    TRY(read_results(api.logs, context, recorder.id, range, add));
    std::string caveat;
    if (!has_same_criteria(recorder, draft))
        caveat = "the stored checks used other success criteria";
    else if (!has_locations)
        caveat = "the stored checks ran at other locations";
    return alarm::single_alarm_backtest(std::move(replay).finish(now_ms), std::move(caveat));
}

Result<http::Response> backtest_monitor(const BacktestApi& api, const http::Request& request) {
    Monitor draft = TRY(Monitor::from_request(request.body));
    draft.tenant = request.identity.tenant;
    JsonWriter json;
    json.begin_object();
    if (const std::optional<Monitor> recorder =
            find_recorder(api.monitors, draft, http::may(request.identity, "monitors.write"))) {
        query::Context context(draft.tenant, api.limits, api.clock,
                               {.disconnected = request.disconnected, .warnings = request.warnings});
        const alarm::Backtest result = TRY(replay_results(api, context, draft, *recorder));
        alarm::write_backtest(json.field("monitor", recorder->name), result);
    } else {
        alarm::write_backtest(json, alarm::single_alarm_backtest({}, "no monitor checks this target"));
    }
    return http::json_response(json.end_object().take());
}

Result<http::Response> test_monitor(const BacktestApi& api, const http::Request& request) {
    Monitor monitor = TRY(Monitor::from_request(request.body));
    if (monitor.type == Monitor::Type::heartbeat)
        return make_error(Code::invalid, "a heartbeat monitor has no target to check");
    if (is_masked_url(monitor.target))
        return make_error(Code::invalid, "\"target\" contains the placeholder ***: enter the value to test it");
    monitor.tenant = request.identity.tenant;
    monitor.is_restricted = request.identity.tenant_bound;
    monitor.allow_networks = api.allow_networks;
    monitor.deny_networks = api.deny_networks;
    const CheckResult result = Checker(api.clock).check(monitor);
    const std::string_view state = !result.has_run ? "unknown" : result.error.empty() ? "up" : "down";
    JsonWriter json;
    json.begin_object().field("name", SERVER_LOCATION).field("state", state).field("reason", result.error);
    json.field("checked_ms", api.clock.now_ms()).field("duration_ms", static_cast<double>(result.duration_us) / 1e3);
    if (result.certificate_days) json.field("certificate_days", *result.certificate_days);
    return http::json_response(json.end_object().take());
}

}  // namespace

void add_backtest_routes(http::Router& router, const BacktestApi& api) {
    const http::RouteTable<BacktestApi> rows = {
        {"POST", "/api/v1/belfry/monitors/backtest", http::Access::read, backtest_monitor},
        {"POST", "/api/v1/belfry/monitors/test", "monitors.write", test_monitor},
    };
    http::add_routes(router, api, rows, {.plain_body = true});
}

}  // namespace belfry::uptime
