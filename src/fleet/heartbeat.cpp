#include "fleet/heartbeat.h"

#include "base/hash.h"
#include "fleet/json_fields.h"
#include "fleet/monitor.h"
#include "table/types.h"

#include <algorithm>

namespace belfry::fleet {
namespace {

constexpr size_t PROBES_MAX = 64;
constexpr int64_t REPORTED_NUMBER_MAX = int64_t{1} << 42;  // milliseconds still fit as nanoseconds

int64_t reported_number(const JsonView& json, std::string_view name) {
    return std::clamp<int64_t>(json.int_or(name, 0), 0, REPORTED_NUMBER_MAX);
}

CheckResult read_check(const JsonView& json) {
    return {.monitor = shortened(json.string_or("monitor", ""), NAME_BYTES_MAX),
            .revision = json.int_or("revision", 0),
            .age_ms = reported_number(json, "age_ms"),
            .up = json.get("up").as_bool(),
            .duration_us = reported_number(json, "duration_us"),
            .certificate_days = json.get("certificate_days").as_int(),
            .error = shortened(json.string_or("error", ""), MESSAGE_BYTES_MAX),
            .has_run = json.bool_or("has_run", true),
            .certificate_expiry_ms = json.int_or("certificate_expiry_ms", 0),
            .sequence = reported_number(json, "sequence")};
}

void write_checks(JsonWriter& json, const std::vector<CheckResult>& checks) {
    json.begin_array();
    for (const CheckResult& check : checks) {
        json.begin_object().field("monitor", check.monitor).field("revision", check.revision);
        json.field("age_ms", check.age_ms).field("duration_us", check.duration_us).field("error", check.error);
        if (check.up) json.field("up", *check.up);
        if (check.certificate_days) json.field("certificate_days", *check.certificate_days);
        if (!check.has_run) json.field("has_run", false);
        if (check.certificate_expiry_ms != 0) json.field("certificate_expiry_ms", check.certificate_expiry_ms);
        json.field("sequence", check.sequence).end_object();
    }
    json.end_array();
}

}  // namespace

void AgentFacts::write(JsonWriter& json) const {
    json.field("id", id).field("name", name).field("site", site).field("version", version).field("asid", asid);
    json.field("commit", commit).field("scripts", runs_scripts).field("monitors", runs_monitors);
}

Result<AgentFacts> AgentFacts::read(const JsonView& json) {
    const std::optional<table::Uint128> uuid = table::parse_uint128(json.string_or("id", ""));
    if (!uuid) return make_error(Code::invalid, "\"id\" must be a UUID");
    AgentFacts out{.id = table::to_text(*uuid)};
    out.name = TRY(name_field(json));
    out.site = TRY(line_field(json, "site", NAME_BYTES_MAX));
    out.version = TRY(line_field(json, "version", NAME_BYTES_MAX));
    out.commit = TRY(line_field(json, "commit", NAME_BYTES_MAX));
    out.asid = static_cast<uint32_t>(TRY(number_field(json, "asid", {.max = UINT32_MAX})));
    out.runs_scripts = json.bool_or("scripts", false);
    out.runs_monitors = json.bool_or("monitors", false);
    return out;
}

void write_probes(JsonWriter& json, const std::vector<ProbeStatus>& probes) {
    json.begin_array();
    for (const ProbeStatus& probe : probes)
        json.begin_object()
            .field("name", probe.name)
            .field("active", probe.active)
            .field("reason", probe.reason)
            .end_object();
    json.end_array();
}

std::string Heartbeat::to_json() const {
    JsonWriter json;
    agent.write(json.begin_object());
    json.field("started_ms", started_ms).field("backlog_records", backlog_records);
    json.field("backlog_age_ms", backlog_age_ms).field("problem", problem);
    if (sent_ms) json.field("sent_ms", *sent_ms);
    if (!finding.empty()) json.field("finding", finding);
    if (rejected_items > 0) json.field("rejected_items", rejected_items).field("rejection", rejection);
    write_probes(json.key("probes"), probes);
    write_checks(json.key("checks"), checks);
    write_checks(json.field("monitor_protocol", monitor_protocol).key("results"), results);
    return json.end_object().take();
}

Result<Heartbeat> Heartbeat::parse(std::string_view body) {
    const Result<JsonView> json = JsonView::parse(body);
    if (!json.ok() || !json->is_object()) return make_error(Code::invalid, "the body must be a JSON object");
    Heartbeat out;
    out.agent = TRY(AgentFacts::read(*json));
    out.started_ms = reported_number(*json, "started_ms");
    out.backlog_records = static_cast<uint64_t>(reported_number(*json, "backlog_records"));
    out.backlog_age_ms = reported_number(*json, "backlog_age_ms");
    out.problem = shortened(json->string_or("problem", ""), MESSAGE_BYTES_MAX);
    if (json->get("sent_ms").as_int()) out.sent_ms = reported_number(*json, "sent_ms");
    out.finding = shortened(json->string_or("finding", ""), MESSAGE_BYTES_MAX);
    out.rejected_items = static_cast<uint64_t>(reported_number(*json, "rejected_items"));
    if (out.rejected_items > 0) out.rejection = shortened(json->string_or("rejection", ""), REJECTION_BYTES_MAX);
    const JsonView probe_list = json->get("probes");
    const JsonView check_list = json->get("checks");
    if (probe_list.size() > PROBES_MAX || check_list.size() > MONITORS_MAX)
        return make_error(Code::invalid, "a heartbeat has at most {} probes and {} checks", PROBES_MAX, MONITORS_MAX);
    for (size_t i = 0; i < probe_list.size(); ++i) {
        const JsonView probe = probe_list.at(i);
        out.probes.push_back({shortened(probe.string_or("name", ""), NAME_BYTES_MAX), probe.bool_or("active", false),
                              shortened(probe.string_or("reason", ""), MESSAGE_BYTES_MAX)});
    }
    for (size_t i = 0; i < check_list.size(); ++i)
        out.checks.push_back(read_check(check_list.at(i)));
    const JsonView result_list = json->get("results");
    if (result_list.size() > HEARTBEAT_RESULTS_MAX)
        return make_error(Code::invalid, "a heartbeat has at most {} results", HEARTBEAT_RESULTS_MAX);
    for (size_t i = 0; i < result_list.size(); ++i)
        out.results.push_back(read_check(result_list.at(i)));
    out.monitor_protocol = json->int_or("monitor_protocol", 1);
    return out;
}

std::string agent_id_of(std::string_view machine_id, std::string_view name) {
    const Hash128 hash = hash128(fmt::format("{}/{}", machine_id, name));
    return table::to_text({.high = hash.high, .low = hash.low});
}

}  // namespace belfry::fleet
