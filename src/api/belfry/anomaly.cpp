#include "api/belfry/anomaly.h"

#include "alarm/anomaly/preview.h"
#include "api/belfry/anomaly_alarm.h"
#include "api/belfry/kinds.h"
#include "base/json.h"
#include "http/route_table.h"
#include "resource/adapter.h"

#include <cmath>

namespace belfry::api {
namespace {

constexpr size_t PREVIEW_SERIES_MAX = 20;
constexpr size_t SHOWN_SERIES_MAX = 200;  // of one monitor; `series_count` has them all
constexpr int64_t PREVIEW_MS = 86'400'000;

std::string id_of(const http::Request& request) {
    const auto id = request.path_params.find("id");
    return id == request.path_params.end() ? std::string() : id->second;
}

void write_labels(JsonWriter& json, model::LabelsView labels) {
    json.key("labels").begin_object();
    for (const model::Label& label : labels)
        json.field(label.name, label.value);
    json.end_object();
}

void write_choice(JsonWriter& json,
                  std::string_view detector,
                  size_t cycle,
                  const std::vector<std::pair<std::string, double>>& errors) {
    json.field("detector", detector).field("cycle", cycle).key("errors").begin_object();
    for (const auto& [name, error] : errors)
        json.field(name, error);
    json.end_object();
}

void write_learning(JsonWriter& json, alarm::Learning learning) {
    static constexpr std::string_view STAGES[] = {"range", "daily", "weekly"};
    if (learning == alarm::Learning::complete)
        json.key("learning").null();
    else
        json.field("learning", STAGES[static_cast<size_t>(learning)]);
}

void write_series(JsonWriter& json, const alarm::MonitoredSeries& s) {
    json.begin_object();
    write_labels(json, s.labels.view());
    write_choice(json, s.detector, s.cycle, s.errors);
    write_learning(json, s.learning);
    json.field("at_ms", s.at_ms).field("value", s.value).field("expected", s.verdict.expected);
    json.field("lower", s.verdict.bands.lower_weak).field("upper", s.verdict.bands.upper_weak);
    json.field("level", alarm::to_string(s.verdict.level)).field("score", s.verdict.score).key("seconds_until");
    if (s.seconds_until)
        json.number(*s.seconds_until);  // null also when it is never
    else
        json.null();
    json.end_object();
}

void write_status(JsonWriter& json, const alarm::MonitorView& view, bool with_series) {
    static constexpr std::string_view HEALTH[] = {"unknown", "ok", "err"};
    json.begin_object().field("health", HEALTH[static_cast<size_t>(view.health)]).field("last_error", view.last_error);
    json.field("evaluated_ms", view.evaluated_ms).field("duration_s", view.duration_s).field("missed", view.missed);
    json.field("series_count", view.series.size()).field("step_ms", view.step_ms);
    json.field("training_error", view.training_error);
    json.field("warming_up",
               std::ranges::count(view.series, alarm::Learning::range, &alarm::MonitoredSeries::learning));
    size_t weak = 0;
    size_t strong = 0;
    std::optional<double> soonest;
    for (const alarm::MonitoredSeries& s : view.series) {
        weak += s.verdict.level == alarm::Level::weak ? 1 : 0;
        strong += s.verdict.level == alarm::Level::strong ? 1 : 0;
        if (s.seconds_until && std::isfinite(*s.seconds_until))
            soonest = std::min(soonest.value_or(*s.seconds_until), *s.seconds_until);
    }
    json.field("weak", weak).field("strong", strong).key("soonest_s");
    if (soonest)
        json.number(*soonest);
    else
        json.null();
    if (with_series) {
        json.key("series").begin_array();
        // the oddest first
        std::vector<const alarm::MonitoredSeries*> order;
        for (const alarm::MonitoredSeries& s : view.series)
            order.push_back(&s);
        std::stable_sort(order.begin(), order.end(),
                         [](const auto* a, const auto* b) { return a->verdict.score > b->verdict.score; });
        for (size_t i = 0; i < std::min(order.size(), SHOWN_SERIES_MAX); ++i)
            write_series(json, *order[i]);
        json.end_array();
    }
    json.end_object();
}

void write_whole(JsonWriter& json, const alarm::Monitor& monitor, const alarm::MonitorView* view, bool with_series) {
    json.begin_object().field("id", monitor.id).field("name", monitor.name);
    alarm::write_monitor(json, monitor);
    if (!monitor.step_ms) json.key("step_ms").null();
    if (!monitor.training_ms) json.key("training_ms").null();
    json.field("condition", anomaly_condition(monitor));
    json.field("created_ms", monitor.created_ms).field("updated_ms", monitor.updated_ms).key("status");
    if (view)
        write_status(json, *view, with_series);
    else
        json.null();
    json.end_object();
}

http::Response list(const AnomalyApi& api, const http::Request& request) {
    const auto views = api.book.views();
    JsonWriter json;
    json.begin_object().key("monitors").begin_array();
    const auto documents = api.catalog.snapshot()->documents(catalog::ANOMALY_MONITOR);
    for (const auto& [id, document] : *documents) {
        if (document->tenant != request.identity.tenant) continue;
        const auto monitor = alarm::read_monitor(*document);
        if (!monitor.ok()) continue;
        const auto view = views.find(id);
        write_whole(json, *monitor, view == views.end() ? nullptr : view->second.get(), false);
    }
    json.end_array().key("detectors").begin_array();
    for (const alarm::DetectorRow& row : alarm::detectors()) {
        json.begin_object().field("type", row.type).field("hint", row.hint).field("forecasts", row.forecasts);
        json.key("parameters").begin_array();
        for (const alarm::ParameterRow& p : row.parameters)
            json.begin_object().field("name", p.name).field("default", p.fallback).field("hint", p.hint).end_object();
        json.end_array().end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

http::Response one(const AnomalyApi& api, const http::Request& request) {
    const std::string id = id_of(request);
    const auto snapshot = api.catalog.snapshot();
    const catalog::Document* document = snapshot->document(catalog::ANOMALY_MONITOR, id, request.identity.tenant);
    if (!document) return http::error_response(make_error(Code::not_found, "anomaly monitor {} not found", id));
    const auto monitor = alarm::read_monitor(*document);
    if (!monitor.ok()) return http::error_response(monitor.error());
    const auto views = api.book.views();
    const auto view = views.find(id);
    JsonWriter json;
    write_whole(json, *monitor, view == views.end() ? nullptr : view->second.get(), true);
    return http::json_response(json.take());
}

Result<http::Response> save(const AnomalyApi& api, const http::Request& request) {
    const auto saved = TRY(resource::save_body(api.changes, anomaly_monitor_kind(), request));
    JsonWriter json;
    write_whole(json, TRY(alarm::read_monitor(saved)), nullptr, false);
    return http::Response{.status = request.method == "POST" ? 201 : 200, .body = json.take()};
}

Result<http::Response> remove(const AnomalyApi& api, const http::Request& request) {
    return resource::remove_response(api.changes, anomaly_monitor_kind(), request);
}

void write_previewed_series(JsonWriter& json, const alarm::MonitorPreview::Series& series) {
    json.begin_object();
    write_labels(json, series.labels.view());
    write_choice(json, series.choice.spec.type, series.choice.cycle, series.choice.errors);
    write_learning(json, series.learning);
    json.field("anomalies", std::ranges::count(series.verdicts, alarm::Level::strong, &alarm::Verdict::level));
    json.key("firing").begin_array();
    for (const model::TimeRange& range : series.firing)
        json.begin_object().field("from_ms", range.from_ms).field("to_ms", range.to_ms).end_object();
    json.end_array();
    const auto column = [&](std::string_view name, const auto& write) {
        json.key(name).begin_array();
        for (size_t i = 0; i < series.values.size(); ++i)
            write(i);
        json.end_array();
    };
    column("times_ms", [&](size_t i) { json.integer(series.times_ms[i]); });
    column("values", [&](size_t i) { json.number(series.values[i]); });
    column("expected", [&](size_t i) { json.number(series.verdicts[i].expected); });
    column("lower", [&](size_t i) { json.number(series.verdicts[i].bands.lower_weak); });
    column("upper", [&](size_t i) { json.number(series.verdicts[i].bands.upper_weak); });
    column("scores", [&](size_t i) { json.number(series.verdicts[i].score); });
    column("levels", [&](size_t i) { json.string(alarm::to_string(series.verdicts[i].level)); });
    json.end_object();
}

Result<http::Response> preview(const AnomalyApi& api, const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    alarm::Monitor monitor = TRY(alarm::read_monitor(body.get("monitor")));
    monitor.tenant = request.identity.tenant;
    monitor.created_ms = body.get("monitor").int_or("created_ms", 0);
    const int64_t now_ms = api.clock.now_ms();
    int64_t to_ms = std::max<int64_t>(0, body.int_or("to_ms", now_ms));
    if (alarm::counts_events(monitor.parsed)) to_ms = std::min(to_ms, now_ms);  // the future would count as 0
    int64_t from_ms = body.int_or("from_ms", to_ms - PREVIEW_MS);
    if (body.bool_or("shorten", false) && monitor.step_ms)
        from_ms = std::max(from_ms, to_ms - alarm::TRAINING_STEPS_MAX * *monitor.step_ms);
    const alarm::MonitorParts& parts = api.book.parts();
    const alarm::MonitorSources sources{.stores = {api.engine, parts.traces, parts.lines},
                                        .clock = api.clock,
                                        .limits = api.limits,
                                        .client = {.disconnected = request.disconnected, .warnings = request.warnings}};
    const alarm::MonitorPreview result =
        TRY(alarm::preview_monitor(sources, {monitor, {from_ms, to_ms}, PREVIEW_SERIES_MAX, parts.config}));
    JsonWriter json;
    json.begin_object().field("from_ms", from_ms).field("to_ms", to_ms).field("step_ms", result.step_ms);
    json.field("condition", anomaly_condition(monitor)).field("unit", anomaly_unit(monitor));
    json.field("alarms", result.alarms)
        .field("firing_ms", result.firing_ms)
        .field("training_error", result.training_error);
    json.field("series_count", result.series_count).key("series").begin_array();
    for (const alarm::MonitorPreview::Series& series : result.series)
        write_previewed_series(json, series);
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace

resource::Kind anomaly_monitor_kind() {
    resource::Kind kind{.name = catalog::ANOMALY_MONITOR,
                        .help = "Anomaly detection on the series of a query.",
                        .write = "alarms.write",
                        .fields = alarm::monitor_fields()};
    kind.build = [](resource::Draft& draft) -> Status {
        alarm::Monitor monitor = TRY(alarm::read_monitor(draft.spec));
        TRY(check_anomaly_receivers(monitor.receivers, draft));
        if (monitor.name.empty()) return make_error(Code::invalid, "a monitor needs a name");
        draft.document.json = alarm::to_document(monitor).json;
        return stage_anomaly_alarm(monitor, draft);
    };
    kind.remove = [](resource::Draft& draft) -> Status {
        draft.related.emplace_back(catalog::RemoveDocument{std::string(catalog::ALARM_DEFINITION), draft.before->id});
        return {};
    };
    return kind;
}

void add_anomaly_routes(http::Router& router, const AnomalyApi& api) {
    using http::Access;
    const http::RouteTable<AnomalyApi> rows = {
        {"GET", "/api/v1/belfry/anomaly-monitors", Access::read, list},
        {"POST", "/api/v1/belfry/anomaly-monitors", "alarms.write", save},
        {"POST", "/api/v1/belfry/anomaly-monitors/preview", Access::read, preview},
        {"GET", "/api/v1/belfry/anomaly-monitors/:id", Access::read, one},
        {"PUT", "/api/v1/belfry/anomaly-monitors/:id", "alarms.write", save},
        {"DELETE", "/api/v1/belfry/anomaly-monitors/:id", "alarms.write", remove},
    };
    http::add_routes(router, api, rows);
}

}  // namespace belfry::api
