#include "api/pixie/schedule.h"

#include "base/ascii.h"
#include "fleet/json_fields.h"
#include "http/permission.h"
#include "http/url_parts.h"
#include "query/pxl/script_limits.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

constexpr size_t DESTINATION_HEADERS_MAX = 20;
constexpr size_t DESTINATION_TEXT_BYTES_MAX = 8 << 10;
constexpr int64_t SCHEDULE_HOUR_MS = 3'600'000;

constexpr std::pair<std::string_view, int64_t ScheduleRun::*> RUN_NUMBERS[] = {
    {"from_ms", &ScheduleRun::from_ms},         {"to_ms", &ScheduleRun::to_ms},       {"ran_ms", &ScheduleRun::ran_ms},
    {"duration_ms", &ScheduleRun::duration_ms}, {"attempts", &ScheduleRun::attempts}, {"rows", &ScheduleRun::rows},
    {"exported", &ScheduleRun::exported},       {"rejected", &ScheduleRun::rejected}};

Status check_header_name(const std::string& name) {
    const auto is_token = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
    };
    if (name.empty() || name.size() > fleet::NAME_BYTES_MAX || !std::all_of(name.begin(), name.end(), is_token))
        return make_error(Code::invalid, "a header name has only letters, digits and - _ .");
    for (const std::string_view own :
         {"host", "connection", "content-type", "content-length", "content-encoding", "transfer-encoding"})
        if (equals_ignoring_case(name, own)) return make_error(Code::invalid, "Belfry sets the header {} itself", name);
    return {};
}

Result<Schedule> read_schedule_settings(const JsonView& json) {
    Schedule out;
    out.name = TRY(fleet::name_field(json));
    out.script = json.string_or("script", "");
    if (out.script.empty() || out.script.size() > pxl::SCRIPT_BYTES_MAX)
        return make_error(Code::invalid, "\"script\" must be a PxL script of at most {} bytes", pxl::SCRIPT_BYTES_MAX);
    out.enabled = TRY(fleet::flag_field(json, "enabled", true));
    out.interval_ms = TRY(fleet::number_field(json, "interval_ms", {60'000, 1'000, 12 * SCHEDULE_HOUR_MS}));
    out.delay_ms = TRY(fleet::number_field(json, "delay_ms", {5'000, 0, SCHEDULE_HOUR_MS}));
    out.destination = TRY(fleet::line_field(json, "destination", fleet::NAME_BYTES_MAX));
    out.alarm = TRY(fleet::flag_field(json, "alarm", false));
    return out;
}

}  // namespace

std::string Destination::document_id(std::string_view tenant, std::string_view name) {
    return fmt::format("{}/{}", tenant, name);
}

Result<pxl::ExportEndpoint> Destination::endpoint_from(const JsonView& json) {
    pxl::ExportEndpoint out;
    out.url = TRY(fleet::line_field(json, "url", DESTINATION_TEXT_BYTES_MAX));
    const Result<http::Url> parsed = http::parse_url(out.url);
    if (!parsed.ok())  // its error would quote the path, which can be a secret
        return make_error(Code::invalid, "\"url\" must be an http:// or https:// URL without credentials or a query");
    const http::Url& url = *parsed;
    if (url.path.find(' ') != std::string::npos) return make_error(Code::invalid, "\"url\" must not contain spaces");
    if (url.path.ends_with("/v1/metrics") || url.path.ends_with("/v1/traces"))
        return make_error(Code::invalid, "\"url\" must be the base URL: Belfry appends /v1/metrics and /v1/traces");
    const JsonView headers = json.get("headers");
    if ((!headers.is_null() && !headers.is_object()) || headers.size() > DESTINATION_HEADERS_MAX)
        return make_error(Code::invalid, "\"headers\" must be an object with at most {} strings",
                          DESTINATION_HEADERS_MAX);
    for (const std::string& header : headers.keys()) {
        TRY(check_header_name(header));
        out.headers.emplace_back(header, TRY(fleet::line_field(headers, header, DESTINATION_TEXT_BYTES_MAX)));
    }
    return out;
}

catalog::Document Destination::to_document() const {
    JsonWriter json;
    json.begin_object().field("url", endpoint.url).key("headers").begin_object();
    for (const auto& [header, value] : endpoint.headers)
        json.field(header, value);
    return {std::string(KIND), document_id(tenant, name), tenant, name, json.end_object().end_object().take()};
}

Result<Destination> Destination::from_document(const catalog::Document& document) {
    pxl::ExportEndpoint stored = TRY(endpoint_from(TRY(JsonView::parse(document.json))));
    return Destination{document.tenant, document.name, std::move(stored)};
}

void Schedule::write_settings(JsonWriter& json) const {
    json.field("name", name).field("script", script).field("enabled", enabled).field("interval_ms", interval_ms);
    json.field("delay_ms", delay_ms).field("destination", destination).field("alarm", alarm);
}

catalog::Document Schedule::to_document() const {
    JsonWriter json;
    write_settings(json.begin_object());
    json.field("enabled_ms", enabled_ms).field("is_admin", author.role == http::Role::admin);
    if (!owner.empty()) json.field("owner", owner);
    for (const http::Permission permission : {http::Permission::payloads, http::Permission::exporting})
        json.field(http::PERMISSION_NAMES[static_cast<size_t>(permission)], http::holds_permission(author, permission));
    return {std::string(KIND), id, tenant, name, json.end_object().take()};
}

Result<Schedule> Schedule::from_request(std::string_view body) {
    return read_schedule_settings(TRY(fleet::parse_resource(body, fields())));
}

Result<Schedule> Schedule::from_document(const catalog::Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json));
    Schedule out = TRY(read_schedule_settings(json));
    out.id = document.id;
    out.tenant = document.tenant;
    out.revision = document.updated_ms;
    out.enabled_ms = json.int_or("enabled_ms", document.created_ms);
    out.owner = json.string_or("owner", "");
    out.author = {.role = json.bool_or("is_admin", false) ? http::Role::admin : http::Role::read,
                  .user = document.updated_by,
                  .tenant = document.tenant};
    for (const std::string_view permission : http::PERMISSION_NAMES)
        if (json.bool_or(permission, false)) out.author.roles.emplace_back(permission);
    return out;
}

void ScheduleProgress::write_runs(JsonWriter& json) const {
    json.begin_array();
    for (const ScheduleRun& run : runs) {
        json.begin_object().field("outcome", run.outcome).field("message", run.message);
        for (const auto& [field, number] : RUN_NUMBERS)
            json.field(field, run.*number);
        json.end_object();
    }
    json.end_array();
}

catalog::Document ScheduleProgress::to_document(const Schedule& schedule) const {
    JsonWriter json;
    json.begin_object().field("enabled_ms", enabled_ms).field("next_ms", next_ms);
    write_runs(json.field("alarm_ms", alarm.ran_ms).field("alarm_rows", alarm.rows).key("runs"));
    return {std::string(KIND), schedule.id, schedule.tenant, "", json.end_object().take()};
}

Result<ScheduleProgress> ScheduleProgress::from_document(const catalog::Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json));
    ScheduleProgress out{json.int_or("enabled_ms", 0), json.int_or("next_ms", 0)};
    out.alarm = {json.int_or("alarm_ms", 0), json.int_or("alarm_rows", 0)};
    const JsonView list = json.get("runs");
    for (size_t i = 0; i < list.size(); ++i) {
        ScheduleRun& run = out.runs.emplace_back();
        run.outcome = list.at(i).string_or("outcome", "");
        run.message = list.at(i).string_or("message", "");
        for (const auto& [field, number] : RUN_NUMBERS)
            run.*number = list.at(i).int_or(field, 0);
    }
    return out;
}

}  // namespace belfry::pixie
