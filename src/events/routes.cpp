#include "events/routes.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/time.h"
#include "events/logged_events.h"
#include "events/posted_event.h"
#include "http/route_table.h"
#include "model/internal_tenant.h"

#include <algorithm>
#include <array>

namespace belfry::events {
namespace {

constexpr uint64_t EVENT_ROWS_MAX = 10'000;
constexpr int64_t POSTED_FUTURE_MS_MAX = 600'000;
constexpr int64_t TREND_POINTS = 30;

Result<EventLogQuery> read_log_query(const http::Request& request, int64_t now_ms) {
    const auto bound_ms = [&](const char* name, int64_t fallback_ms, bool is_end) -> Result<int64_t> {
        const std::string text = request.query.get(name).value_or("");
        if (text.empty()) return fallback_ms;
        const int64_t time_ms =
            TRY(read_time_ms(text, {.now_ms = now_ms, .is_end = is_end}).context("parameter {}", name));
        return std::clamp<int64_t>(time_ms, 0, INT64_MAX / 2'000'000);
    };
    const auto type = model::parse_entity_type(request.query.get("type").value_or("service"));
    if (!type)
        return make_error(Code::invalid,
                          "the parameter type must be service, dependency, host, container, pod or workload");
    const int64_t end_ms = TRY(bound_ms("end", now_ms, true));
    const int64_t start_ms = TRY(bound_ms("start", end_ms - RecentChanges::HISTORY_MS, false));
    if (end_ms < start_ms) return make_error(Code::invalid, "the parameter end is before start");
    const std::string name = request.query.get("name").value_or(request.query.get("service").value_or(""));
    return EventLogQuery{request.identity.tenant,
                         {*type, name, request.query.get("namespace"), request.query.get("environment")},
                         {start_ms, end_ms + 1}};
}

Result<uint64_t> read_row_limit(const http::Request& request) {
    const uint64_t limit = parse_uint(request.query.get("limit").value_or("500")).value_or(0);
    if (limit == 0 || limit > EVENT_ROWS_MAX)
        return make_error(Code::invalid, "the parameter limit must be from 1 to {}", EVENT_ROWS_MAX);
    return limit;
}

query::Context internal_context(const EventApi& api, const http::Request& request) {
    return {model::INTERNAL_TENANT,
            api.limits,
            api.parts.clock,
            {.disconnected = request.disconnected, .warnings = request.warnings}};
}

JsonWriter& write_listed_event(JsonWriter& json, const Event& event) {
    write_event_fields(json.begin_object(), event);
    return json.field("sentence", event.sentence()).end_object();
}

/// `words` are in lower case and separated by spaces.
bool event_has_words(const Event& event, std::string_view words) {
    std::string text = event.title + " " + event.description;
    for (const model::EntityRef& entity : event.entities)
        text += " " + entity.display_name();
    if (const auto& object = event.kubernetes)
        text += fmt::format(" {0}/{2} {1}/{2}", object->kind, object->name_space, object->name);
    text = lower(text);
    for (size_t begin = 0, end = 0; begin < words.size(); begin = end + 1) {
        end = std::min(words.find(' ', begin), words.size());
        if (text.find(words.substr(begin, end - begin)) == std::string::npos) return false;
    }
    return true;
}

Result<http::Response> list_events(const EventApi& api, const http::Request& request) {
    EventLogQuery selection = TRY(read_log_query(request, api.parts.clock.now_ms()));
    const uint64_t limit = TRY(read_row_limit(request));
    std::optional<EventKind> kind;
    if (const auto text = request.query.get("kind")) kind = TRY(parse_event_kind(*text));
    selection.kubernetes = kind == EventKind::kubernetes;
    const std::string words = lower(plain_blanks(request.query.get("q").value_or("")));
    const std::string severity = lower(request.query.get("severity").value_or(""));
    if (!severity.empty() && severity != "warning" && severity != "normal")
        return make_error(Code::invalid, "the parameter severity must be warning or normal");
    std::vector<Event> found;
    size_t enough = limit + 1;
    const auto visit = [&](Event event) {
        if (kind && event.kind != *kind) return true;
        const bool is_warning = event.kind == EventKind::warning || (event.kubernetes && event.kubernetes->is_warning);
        if (!severity.empty() && is_warning != (severity == "warning")) return true;
        if (!words.empty() && !event_has_words(event, words)) return true;
        found.push_back(std::move(event));
        return found.size() < enough;
    };
    query::Context context = internal_context(api, request);
    TRY(scan_events(api.parts.logs, context, selection, visit));
    enough += found.size();
    query::Context own_logs(selection.tenant, api.limits, api.parts.clock,
                            {.disconnected = request.disconnected, .warnings = request.warnings});
    TRY(scan_logged_events(api.parts.logs, own_logs, selection, visit));
    std::stable_sort(found.begin(), found.end(), [](const Event& a, const Event& b) { return a.time_ms > b.time_ms; });
    const bool is_truncated = found.size() > limit;
    if (is_truncated) found.resize(limit);
    JsonWriter json;
    json.begin_object().key("events").begin_array();
    for (const Event& event : found)
        write_listed_event(json, event);
    json.end_array().key("changes").begin_array();
    for (const Event& event : main_changes(found))
        write_listed_event(json, event);
    return http::json_response(json.end_array().field("truncated", is_truncated).end_object().take());
}

Result<http::Response> post_event(const EventApi& api, const http::Request& request) {
    const int64_t now_ms = api.parts.clock.now_ms();
    Event event = TRY(read_posted_event(request, now_ms));
    if (event.time_ms > now_ms + POSTED_FUTURE_MS_MAX) return make_error(Code::invalid, "time is in the future");
    if (event.time_ms < now_ms - current_retention_ms(api))
        return make_error(Code::invalid, "time is older than server.retention");
    for (std::string* text : {&event.title, &event.description, &event.url})
        *text = api.redact(*text);
    const Tracker* tracker = TRY(api.tracker());
    const Event stored = TRY(tracker->record(std::move(event)));
    JsonWriter json;
    http::Response response = http::json_response(write_listed_event(json, stored).take());
    response.status = 201;
    return response;
}

/// The occurrences of a group in a range.
struct GroupTotals {
    ErrorCount sum;  // with the newest time and example
    std::array<uint64_t, TREND_POINTS> trend{};
};

Result<std::map<std::string, GroupTotals>> read_totals(const EventApi& api,
                                                       const http::Request& request,
                                                       const EventLogQuery& selection) {
    std::map<std::string, GroupTotals> out;
    const model::TimeRange range = selection.range;
    const auto visit = [&](const ErrorCount& count) {
        if (!range.contains(count.time_ms)) return;
        auto& [sum, trend] = out[count.group];
        sum.count += count.count;
        sum.time_ms = std::max(sum.time_ms, count.time_ms);
        trend[static_cast<size_t>((count.time_ms - range.from_ms) * TREND_POINTS / (range.to_ms - range.from_ms))] +=
            count.count;
        if (!sum.trace_id.empty()) return;
        sum.trace_id = count.trace_id;
        sum.span_id = count.span_id;
    };
    query::Context context = internal_context(api, request);
    TRY(scan_error_counts(api.parts.logs, context, selection, visit));
    return out;
}

/// Leaves the object open.
JsonWriter& begin_group(JsonWriter& json, ErrorGroup group, const GroupTotals& totals) {
    group.last_seen_ms = std::max(group.last_seen_ms, totals.sum.time_ms);
    write_group_fields(json.begin_object(), group);
    json.field("count", totals.sum.count).field("trace_id", totals.sum.trace_id).field("span_id", totals.sum.span_id);
    json.key("trend").begin_array();
    for (const uint64_t count : totals.trend)
        json.unsigned_integer(count);
    return json.end_array();
}

Result<http::Response> list_errors(const EventApi& api, const http::Request& request) {
    const EventLogQuery selection = TRY(read_log_query(request, api.parts.clock.now_ms()));
    const uint64_t limit = TRY(read_row_limit(request));
    std::optional<ErrorStatus> status;
    if (const auto text = request.query.get("status")) status = TRY(parse_error_status(*text));
    Tracker* tracker = TRY(api.tracker());
    tracker->expedite();
    auto totals = TRY(read_totals(api, request, selection));
    std::multimap<uint64_t, std::string, std::greater<>> by_count;
    for (const auto& [id, one] : totals)
        by_count.emplace(one.sum.count, id);
    JsonWriter json;
    json.begin_object().key("groups").begin_array();
    uint64_t listed = 0;
    for (const auto& [count, id] : by_count) {
        Result<ErrorGroup> group = tracker->groups().find(selection.tenant, id);
        if (!group.ok() || (status && group->status != *status)) continue;
        if (!group->versions.empty() && selection.entity.excludes_versioned(group->service)) continue;
        if (++listed > limit) break;
        begin_group(json, *std::move(group), totals[id]).end_object();
    }
    json.end_array().field("truncated", listed > limit).field("ungrouped", totals[""].sum.count);
    return http::json_response(json.end_object().take());
}

Result<http::Response> get_error_group(const EventApi& api, const http::Request& request) {
    EventLogQuery selection = TRY(read_log_query(request, api.parts.clock.now_ms()));
    Tracker* tracker = TRY(api.tracker());
    const ErrorGroup group = TRY(tracker->groups().find(selection.tenant, request.path_params.at("id")));
    selection.entity = EntityFilter::of(group.service);
    auto totals = TRY(read_totals(api, request, selection));
    JsonWriter json;
    begin_group(json, group, totals[group.id]).field("stacktrace", group.example.stacktrace);
    return http::json_response(json.end_object().take());
}

Result<http::Response> put_error_status(const EventApi& api, const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    const ErrorStatus status = TRY(parse_error_status(body.string_or("status", "")));
    Tracker* tracker = TRY(api.tracker());
    TRY(tracker->groups().set_status(request.identity.tenant, request.path_params.at("id"), status,
                                     request.identity.user));
    return http::empty_response();
}

Result<http::Response> delete_error_group(const EventApi& api, const http::Request& request) {
    Tracker* tracker = TRY(api.tracker());
    TRY(tracker->groups().remove(request.identity.tenant, request.path_params.at("id")));
    return http::empty_response();
}

}  // namespace

void add_event_routes(http::Router& router, const EventApi& api) {
    const http::RouteTable<EventApi> rows = {
        {"GET", "/api/v1/belfry/events", "data.read", list_events},
        {"POST", "/api/v1/belfry/events", "telemetry.write", post_event},
        {"GET", "/api/v1/belfry/errors", "data.read", list_errors},
        {"GET", "/api/v1/belfry/errors/:id", "data.read", get_error_group},
        {"DELETE", "/api/v1/belfry/errors/:id", "errors.write", delete_error_group},
        {"PUT", "/api/v1/belfry/errors/:id/status", "errors.write", put_error_status},
    };
    http::add_routes<EventApi>(router, api, rows, {.plain_body = true});
}

}  // namespace belfry::events
