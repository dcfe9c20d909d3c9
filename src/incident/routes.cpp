#include "incident/routes.h"

#include "base/ascii.h"
#include "base/number.h"
#include "http/route_table.h"
#include "incident/markdown.h"
#include "model/internal_tenant.h"

#include <algorithm>
#include <set>

namespace belfry::incident {
namespace {

constexpr uint64_t INCIDENT_ROWS_DEFAULT = 100;
constexpr uint64_t INCIDENT_ROWS_MAX = 10'000;
constexpr uint64_t INCIDENT_OFFSET_MAX = 100'000;
constexpr uint64_t LISTED_FIRINGS_DEFAULT = 10;
constexpr uint64_t LISTED_FIRINGS_MAX = 200;

query::Context archive_context(const IncidentApi& api, const http::Request& request) {
    return {model::INTERNAL_TENANT,
            api.limits,
            api.clock,
            {.disconnected = request.disconnected, .warnings = request.warnings}};
}

Result<uint64_t> count_parameter(const http::Request& request, const char* name, uint64_t fallback, uint64_t most) {
    const std::string text = request.query.get(name).value_or("");
    const uint64_t value = text.empty() ? fallback : parse_uint(text).value_or(UINT64_MAX);
    if (value > most) return make_error(Code::invalid, "the parameter {} must be from 0 to {}", name, most);
    return value;
}

template <typename T>
void write_or_null(JsonWriter& json, const std::optional<T>& value, void (*write)(JsonWriter&, const T&)) {
    if (value)
        write(json, *value);
    else
        json.null();
}

std::optional<insight::Cause> cause_with_evidence(const Analysis& analysis, const insight::Report& report) {
    if (!analysis.cause) return std::nullopt;
    const auto found = std::ranges::find(report.causes, analysis.cause->entity, &insight::Cause::entity);
    return found == report.causes.end() ? *analysis.cause : *found;
}

/// Counts the incidents that a request selects, and keeps those of its page.
struct IncidentPage {
    std::string status;
    std::optional<std::string> environment;
    uint64_t alarms_min = 0;
    uint64_t offset = 0;
    uint64_t limit = 0;

    uint64_t total = 0;
    uint64_t open = 0;
    std::set<std::string> seen;
    std::map<std::tuple<bool, int64_t, std::string>, std::string, std::greater<>> rows;

    void add(const IncidentRow& row, bool is_open, const std::function<std::string()>& json) {
        if (!seen.insert(row.id).second || row.alarm_count < alarms_min) return;
        if (environment && !row.environment.empty() && row.environment != *environment) return;
        if (is_open) ++open;
        if (status == (is_open ? "resolved" : "open")) return;
        ++total;
        const auto key = std::tuple(is_open, row.started_ms, row.id);
        rows.emplace(key, "");
        if (rows.size() > offset + limit) rows.erase(std::prev(rows.end()));
        if (const auto kept = rows.find(key); kept != rows.end()) kept->second = json();
    }
};

Result<http::Response> list_incidents(const IncidentApi& api, const http::Request& request) {
    IncidentPage page{.status = lower(request.query.get("status").value_or("")),
                      .environment = request.query.get("environment")};
    if (!page.status.empty() && page.status != "open" && page.status != "resolved")
        return make_error(Code::invalid, "the parameter status must be open or resolved");
    page.alarms_min = TRY(count_parameter(request, "min_alarms", 0, Tracker::FIRINGS_MAX));
    page.offset = TRY(count_parameter(request, "offset", 0, INCIDENT_OFFSET_MAX));
    page.limit = TRY(count_parameter(request, "limit", INCIDENT_ROWS_DEFAULT, INCIDENT_ROWS_MAX));
    for (const Incident& incident : api.tracker.incidents(request.identity.tenant))
        page.add({incident.id(), incident.started_ms(), incident.alarm_count(), incident.environment()},
                 incident.is_open(), [&] { return incident_json(incident); });
    const auto add_archived = [&](const IncidentRow& row, std::string_view text) {
        page.add(row, false, [text] { return std::string(text); });
    };
    query::Context context = archive_context(api, request);
    if (page.status != "open") TRY(api.archive.list(context, request.identity.tenant, add_archived));
    JsonWriter json;
    json.begin_object().field("total", page.total).field("open", page.open).key("incidents").begin_array();
    uint64_t index = 0;
    for (const auto& [key, row] : page.rows)
        if (index++ >= page.offset) json.raw(row);
    return http::json_response(json.end_array().end_object().take());
}

Result<std::optional<Incident>> find_incident(const IncidentApi& api,
                                              query::Context& context,
                                              const std::string& tenant,
                                              const std::string& id) {
    if (std::optional<Incident> tracked = api.tracker.find(tenant, id)) return tracked;
    return api.archive.find(context, tenant, id);
}

Result<IncidentDetail> read_detail(const IncidentApi& api, const http::Request& request) {
    query::Context context = archive_context(api, request);
    const std::string& id = request.path_params.at("id");
    const std::optional<Incident> incident = TRY(find_incident(api, context, request.identity.tenant, id));
    if (!incident) return make_error(Code::not_found, "incident {} does not exist or has expired", id);
    const std::vector<events::Event> changes = TRY(events_of(*incident, api.logs, context));
    IncidentDetail out{.incident = *incident, .timeline = timeline_of(*incident, changes)};
    if (const Firing& best = incident->best_analyzed(); !best.analyses.empty()) {
        out.report = TRY(api.archive.report(context, best, best.analyses.back()));
        out.cause = cause_with_evidence(best.analyses.back(), *out.report);
    }
    return out;
}

void write_incident_alarm(JsonWriter& json, const Firing& firing) {
    json.begin_object().field("id", firing.alarm_id).field("name", firing.name).field("summary", firing.about.summary);
    json.field("severity", model::to_string(firing.severity)).field("relation", firing.relation);
    write_or_null(json.key("entity"), firing.subject(), insight::write_entity);
    json.field("fired_ms", firing.fired_ms).key("resolved_ms");
    (firing.is_firing() ? json.null() : json.integer(firing.resolved_ms)).end_object();
}

Result<http::Response> get_incident(const IncidentApi& api, const http::Request& request) {
    const IncidentDetail detail = TRY(read_detail(api, request));
    JsonWriter json;
    write_incident_fields(json.begin_object(), detail.incident, detail.cause ? &*detail.cause : nullptr);
    write_or_null(json.key("report"), detail.report, insight::write_report);
    json.key("alarms").begin_array();
    for (const FiringPtr& firing : detail.incident.firings())
        write_incident_alarm(json, *firing);
    json.end_array().key("timeline").begin_array();
    for (const TimelineEntry& entry : detail.timeline) {
        json.begin_object().field("at_ms", entry.at_ms).field("kind", entry.kind);
        json.field("text", entry.text).field("path", entry.path).end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

Result<http::Response> export_incident(const IncidentApi& api, const http::Request& request) {
    const IncidentDetail detail = TRY(read_detail(api, request));
    http::Response out{.content_type = "text/markdown; charset=utf-8", .body = to_markdown(detail, api.public_url())};
    out.set_header("Content-Disposition", fmt::format("attachment; filename=\"incident-{}.md\"", detail.incident.id()));
    return out;
}

void write_analysis_status(JsonWriter& json, const IncidentApi& api, const FiringPtr& newest, bool is_tracked) {
    if (newest && !newest->analyses.empty())
        json.field("status", "ready");
    else if (!api.config.analyze_alarms)
        json.field("status", "disabled");
    else if (!newest || is_tracked)
        json.field("status", newest ? "queued" : "none");
    else
        json.field("status", "failed").field("error", "The incident was archived before its analysis ran");
}

Result<http::Response> get_alarm_insights(const IncidentApi& api, const http::Request& request) {
    const std::string& tenant = request.identity.tenant;
    const std::string& alarm_id = request.path_params.at("id");
    const uint64_t limit = TRY(count_parameter(request, "limit", LISTED_FIRINGS_DEFAULT, LISTED_FIRINGS_MAX));
    query::Context context = archive_context(api, request);
    const std::vector<FiringPtr> tracked = api.tracker.firings_of(tenant, alarm_id);
    std::vector<FiringPtr> known = TRY(api.archive.firings_of(context, tenant, alarm_id, limit));
    known.insert(known.end(), tracked.begin(), tracked.end());
    std::map<int64_t, FiringPtr, std::greater<>> firings;
    for (const FiringPtr& firing : known)
        firings[firing->id.empty() ? INT64_MAX : firing->fired_ms] = firing;
    const FiringPtr newest = firings.empty() ? nullptr : firings.begin()->second;
    std::optional<Incident> incident;
    if (newest && !newest->id.empty()) incident = TRY(find_incident(api, context, tenant, newest->id));

    JsonWriter json;
    write_analysis_status(json.begin_object(), api, newest, std::ranges::count(tracked, newest) > 0);
    json.key("incident").raw(incident ? incident_json(*incident) : "null").key("analyses").begin_array();
    uint64_t listed = 0;
    for (const auto& [time_ms, firing] : firings) {
        if (listed++ == limit) break;
        for (auto analysis = firing->analyses.rbegin(); analysis != firing->analyses.rend(); ++analysis) {
            const insight::Report report = TRY(api.archive.report(context, *firing, *analysis));
            json.begin_object().field("at_ms", analysis->at_ms).field("fired_ms", firing->fired_ms);
            write_or_null(json.key("cause"), cause_with_evidence(*analysis, report), insight::write_cause);
            insight::write_report(json.key("report"), report);
            json.end_object();
        }
    }
    return http::json_response(json.end_array().end_object().take());
}

}  // namespace

void add_incident_routes(http::Router& router, const IncidentApi& api) {
    const http::RouteTable<IncidentApi> rows = {
        {"GET", "/api/v1/belfry/alarms/:id/insights", "data.read", get_alarm_insights},
        {"GET", "/api/v1/belfry/incidents", "data.read", list_incidents},
        {"GET", "/api/v1/belfry/incidents/:id", "data.read", get_incident},
        {"GET", "/api/v1/belfry/incidents/:id/markdown", "data.read", export_incident},
    };
    http::add_routes<IncidentApi>(router, api, rows);
}

}  // namespace belfry::incident
