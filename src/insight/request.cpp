#include "insight/request.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/time.h"
#include "insight/analyzer.h"

#include <algorithm>

namespace belfry::insight {
namespace {

constexpr int64_t DEFAULT_INCIDENT_MS = 15 * 60'000LL;
constexpr int64_t REQUEST_TIME_MS_MAX = INT64_MAX / 2'000'000;  // spans and logs count nanoseconds
constexpr std::string_view REQUEST_FIELDS[] = {"start",        "end",   "baseline_start",
                                               "baseline_end", "scope", "environment"};

bool has_request_time(const JsonView& body, std::string_view name) {
    return !body.get(name).is_null() && body.get(name).as_string() != "";
}

Result<int64_t> request_time_ms(const JsonView& body, std::string_view name, int64_t now_ms, int64_t fallback_ms) {
    const JsonView value = body.get(name);
    if (!has_request_time(body, name)) return fallback_ms;
    const std::string text = value.is_number() ? format_double(body.double_or(name, 0)) : body.string_or(name, "");
    const Result<int64_t> time_ms = read_time_ms(text, {.now_ms = now_ms, .is_end = name.ends_with("end")});
    if (time_ms.ok() && *time_ms >= 0 && *time_ms <= REQUEST_TIME_MS_MAX) return *time_ms;
    return make_error(Code::invalid, "{} must be Unix seconds, an RFC 3339 time or a relative time such as now-15m",
                      name);
}

Result<Windows> request_windows(const JsonView& body, int64_t now_ms) {
    // The future has no data, which would look like an outage.
    const int64_t end_ms = std::min(now_ms, TRY(request_time_ms(body, "end", now_ms, now_ms)));
    const int64_t start_ms = TRY(request_time_ms(body, "start", now_ms, end_ms - DEFAULT_INCIDENT_MS));
    if (start_ms >= now_ms) return make_error(Code::invalid, "start must be in the past");
    if (start_ms >= end_ms) return make_error(Code::invalid, "start must be before end");
    Windows out = windows_of(start_ms, end_ms);
    const int64_t baseline_ms = out.baseline_end_ms - out.baseline_start_ms;
    out.baseline_end_ms = TRY(request_time_ms(body, "baseline_end", now_ms, start_ms));
    out.baseline_start_ms = TRY(request_time_ms(body, "baseline_start", now_ms, out.baseline_end_ms - baseline_ms));
    if (out.baseline_end_ms > start_ms) return make_error(Code::invalid, "baseline_end must not be after start");
    if (out.baseline_start_ms >= out.baseline_end_ms)
        return make_error(Code::invalid, "baseline_start must be before baseline_end, which defaults to start");
    return out;
}

Status read_scope_object(const JsonView& scope, InsightRequest& out) {
    for (const std::string& name : scope.keys()) {
        if (!scope.get(name).is_string() && !scope.get(name).is_null())
            return make_error(Code::invalid, "scope.{:.80} must be a string", name);
        if (std::string value = scope.string_or(name, ""); !value.empty()) out.labels[name] = std::move(value);
    }
    const model::EntityIdentity identity = model::identify_pairs(out.labels);
    if (!identity.environment().empty()) out.environment = identity.environment();
    const std::string kind = scope.string_or("kind", scope.string_or("type", ""));
    const std::optional<model::EntityType> type = model::parse_entity_type(kind);
    if (!out.labels.contains("name") || (!type && identity.subject())) return {};
    if (!type && !kind.empty())
        return make_error(Code::invalid, "scope.kind must be service, dependency, host, container, pod or workload");
    out.entity = {type.value_or(model::EntityType::service), out.labels.at("name"), scope.string_or("namespace", ""),
                  out.environment};
    out.any_type = !type;
    out.labels.clear();
    return {};
}

}  // namespace

Result<InsightRequest> parse_request(std::string_view body, int64_t now_ms) {
    const JsonView json = TRY(JsonView::parse(trim_blanks(body).empty() ? "{}" : body));
    if (!json.is_object()) return make_error(Code::invalid, "the body must be a JSON object");
    InsightRequest out;
    out.windows = TRY(request_windows(json, now_ms));
    out.has_baseline = has_request_time(json, "baseline_start") || has_request_time(json, "baseline_end");
    if (!json.get("environment").is_null() && !json.get("environment").is_string())
        return make_error(Code::invalid, "environment must be a string");
    out.environment = json.string_or("environment", "");
    const JsonView scope = json.get("scope");
    if (scope.is_object()) {
        TRY(read_scope_object(scope, out));
    } else if (!scope.is_null() && !scope.is_string()) {
        return make_error(Code::invalid, R"(scope must be a name or an object such as {{"service": "checkout"}})");
    } else if (const std::string name(trim_blanks(json.string_or("scope", ""))); !name.empty()) {
        out.entity = {model::EntityType::service, name, "", out.environment};
        out.any_type = true;
    }
    for (const std::string& name : json.keys())
        if (std::ranges::count(REQUEST_FIELDS, name) == 0)
            out.warnings.push_back(fmt::format("unknown field \"{:.80}\" is ignored", name));
    return out;
}

}  // namespace belfry::insight
