#include "api/belfry/slo/routes.h"

#include "api/belfry/slo/burn_rate.h"
#include "api/query_context.h"
#include "http/route_table.h"
#include "resource/field.h"

#include <algorithm>
#include <cmath>
#include <map>

namespace belfry::api {
namespace {

struct SloCounts {
    double bad = 0;
    double total = 0;

    [[nodiscard]] double bad_ratio() const { return total > 0 ? bad / total : std::nan(""); }
};

Result<SloCounts> count_slo_events(const ServiceApi& api,
                                   const http::Request& request,
                                   const Slo& slo,
                                   model::TimeRange range) {
    const auto evaluate = [&](const std::string& text) -> Result<double> {
        if (text.empty()) return 0.0;
        query::Context context = query_context(request, api.limits, api.clock);
        const promql::QueryResult found = TRY(api.engine.run_instant(text, range.to_ms, {}, context));
        return found.series.empty() ? 0.0 : found.series[0].samples.values.at(0);
    };
    const SloEvents events = slo.events_in(range);
    SloCounts out;
    out.total = TRY(evaluate(events.total));
    if (out.total > 0) out.bad = TRY(evaluate(events.bad));
    return out;
}

Result<http::Response> list_slos(const SloApi& api, const http::Request& request) {
    const auto snapshot = api.catalog.snapshot();
    const auto documents = snapshot->documents(SLO_KIND);
    std::map<std::string_view, const catalog::Document*> by_name;
    for (const auto& entry : *documents)
        if (entry.second->tenant == request.identity.tenant) by_name[entry.second->name] = entry.second.get();
    JsonWriter json;
    json.begin_object().key("slos").begin_array();
    for (const auto& [name, document] : by_name) {
        const JsonView fields = resource::json_view(document->json);
        const Slo slo = Slo::read(document->name, fields);
        json.begin_object()
            .field("name", name)
            .field("revision", document->updated_ms)
            .key("settings")
            .raw(document->json);
        json.field("subject", slo.subject()).field("description", slo.objective_in_words());
        json.key("alarm_definition_ids").begin_array();
        for (const catalog::AlarmDefinition& definition : burn_rate_alarms(slo, *document))
            if (snapshot->document(catalog::ALARM_DEFINITION, definition.id, document->tenant) != nullptr)
                json.string(definition.id);
        json.end_array().end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

// Each day is a query of its own, because the whole period can exceed the sample limit. They share the timeout.
Result<http::Response> get_slo_budget(const SloApi& api, const http::Request& request) {
    const std::string& name = request.path_params.at("name");
    const auto snapshot = api.catalog.snapshot();
    const catalog::Document* document = snapshot->document_named(SLO_KIND, name, request.identity.tenant);
    if (document == nullptr) return make_error(Code::not_found, "SLO {:.100} not found", name);
    const Slo slo = Slo::read(name, resource::json_view(document->json));
    const ServiceApi& metrics = api.metrics;
    const int64_t now_ms = metrics.clock.now_ms();
    const int64_t began_ms = metrics.clock.monotonic_ms();
    SloCounts period;
    int64_t days_with_data = 0;
    for (int64_t from_ms = now_ms - slo.period_days * SLO_DAY_MS; from_ms < now_ms;) {
        if (metrics.limits.wall_ms_max > 0 && metrics.clock.monotonic_ms() - began_ms > metrics.limits.wall_ms_max)
            return make_error(Code::timeout, "computing the error budget exceeded the query timeout");
        const int64_t to_ms = std::min(now_ms, (from_ms / SLO_DAY_MS + 1) * SLO_DAY_MS);
        const SloCounts day = TRY(count_slo_events(metrics, request, slo, {from_ms, to_ms}));
        period.bad += day.bad;
        period.total += day.total;
        days_with_data += day.total > 0 ? 1 : 0;
        from_ms = to_ms;
    }
    const SloCounts hour = TRY(count_slo_events(metrics, request, slo, {now_ms - 3'600'000, now_ms}));
    // The allowed downtime is known in advance, unlike the number of requests.
    const double allowed =
        slo.budget_ratio() * (slo.monitor.empty() ? period.total : static_cast<double>(slo.period_days) * 24 * 60);
    JsonWriter json;
    json.begin_object().field("total", period.total).field("bad", period.bad).field("allowed", allowed);
    json.field("good_ratio", 1 - period.bad_ratio());
    json.field("remaining_ratio", period.total > 0 ? 1 - period.bad / allowed : std::nan(""));
    json.field("burn_rate", hour.bad_ratio() / slo.budget_ratio());
    json.field("days_with_data", std::min(days_with_data, slo.period_days));
    return http::json_response(json.end_object().take());
}

}  // namespace

void add_slo_routes(http::Router& router, const SloApi& api) {
    const http::RouteTable<SloApi> rows = {
        {"GET", "/api/v1/belfry/slos", http::Access::read, list_slos},
        {"GET", "/api/v1/belfry/slos/:name/budget", http::Access::read, get_slo_budget},
    };
    http::add_routes(router, api, rows);
}

}  // namespace belfry::api
