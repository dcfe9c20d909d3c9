#include "capture/config_keys.h"

#include "capture/capture_config.h"

namespace belfry::capture {

using namespace schema;

namespace {

Status check_path_pattern(std::string_view pattern) {
    const size_t rest = pattern.find("**");
    if (pattern.starts_with('/') && (rest == pattern.npos || pattern.substr(rest - 1) == "/**")) return {};
    return make_error(Code::invalid, "a path pattern must begin with / and can have /** only at its end: {}", pattern);
}

Key<CaptureConfig> patterns_key(std::string name,
                                std::vector<std::string> CaptureConfig::*field,
                                std::string sentence) {
    Key<CaptureConfig> key = list_key(std::move(name), "path patterns", field, std::move(sentence));
    key.set = [field, set = key.set](CaptureConfig& config, const RawValue& raw) -> Status {
        TRY(set(config, raw));
        for (const std::string& pattern : config.*field)
            TRY(check_path_pattern(pattern));
        return {};
    };
    return key;
}

constexpr std::pair<std::string_view, std::string ValueRule::*> VALUE_RULE_FIELDS[] = {
    {"service", &ValueRule::service},
    {"route", &ValueRule::route},
    {"status", &ValueRule::status},
    {"environment", &ValueRule::environment}};

Result<ValueRule> read_value_rule(const RawTable& table) {
    ValueRule rule;
    for (const auto& entry : table) {
        const auto* field =
            std::ranges::find_if(VALUE_RULE_FIELDS, [&](const auto& known) { return known.first == entry.first; });
        if (field == std::end(VALUE_RULE_FIELDS))
            return make_error(Code::invalid, "unknown field in capture.value_rules: {}", entry.first);
        rule.*field->second = entry.second;
    }
    const std::string& status = rule.status;
    if (rule.service.empty() && rule.route.empty() && status.empty())
        return make_error(Code::invalid, "a rule in capture.value_rules needs a service, a route or a status");
    if (!rule.route.empty()) TRY(check_path_pattern(rule.route));
    if (!status.empty() && status != "error" &&
        (status.size() != 3 || status.find_first_not_of("0123456789x") != status.npos))
        return make_error(Code::invalid, "status must be like 503, 5xx or error, not {}", status);
    return rule;
}

RawTable write_value_rule(const ValueRule& rule) {
    RawTable out;
    for (const auto& [name, field] : VALUE_RULE_FIELDS)
        if (!(rule.*field).empty()) out.emplace_back(name, rule.*field);
    return out;
}

}  // namespace

Keys<CaptureConfig> capture_keys() {
    return {
        switch_key("capture.enabled", &CaptureConfig::enabled,
                   "Capture the requests, connections and CPU profiles of other processes with eBPF."),
        enum_key("capture.detail", {{"values", Detail::values}, {"metadata", Detail::metadata}}, &CaptureConfig::detail,
                 "What is stored: headers, bodies and statements with best-effort redaction, or only routes, statuses, "
                 "sizes, timings and statements without literals."),
        tables_key("capture.value_rules", "rules {service, environment, route, status}", &CaptureConfig::value_rules,
                   read_value_rule, write_value_rule, "Requests whose values are stored in metadata mode."),
        switch_key("capture.recordings", &CaptureConfig::recordings,
                   "Let users with pxl-payloads record a service's values for 15 minutes in metadata mode."),
        patterns_key("capture.routes", &CaptureConfig::routes,
                     "HTTP routes, such as /users/{id} or /static/**. The first match replaces the learned route."),
        patterns_key("capture.ignored_paths", &CaptureConfig::ignored_paths,
                     "HTTP requests that are neither stored nor counted, such as health checks."),
        list_key(
            "capture.scope", "host | netns | cgroup paths", &CaptureConfig::scope,
            "Processes to observe: the whole host, Belfry's own network namespace, or the listed cgroups and their "
            "descendants. An empty list matches nothing."),
        list_key("capture.tls_processes", "process names", &CaptureConfig::tls_processes,
                 "Processes in scope whose TLS plaintext (OpenSSL or Go) is captured."),
        switch_key("capture.redact", &CaptureConfig::redact,
                   "Replace passwords, tokens and card numbers in captured data before it is stored."),
        switch_key("capture.persist", &CaptureConfig::persist,
                   "Write captured tables to disk, so that they survive a restart."),
        switch_key("capture.service_metrics", &CaptureConfig::service_metrics,
                   "Derive service metrics and the service map from captured requests."),
        bytes_key("capture.table_bytes_max", {MIB, 1024 * GIB}, &CaptureConfig::table_bytes_max,
                  "Maximum size of all captured tables. Beyond it, the oldest rows of the largest table are evicted."),
        bytes_key(
            "capture.buffer_bytes_max", {MIB, 64 * GIB}, &CaptureConfig::buffer_bytes_max,
            "Maximum memory for tracking and parsing connections. Beyond it, the least recently active connections "
            "are evicted."),
        bytes_key(
            "capture.ring_bytes", {4 * MIB, GIB}, &CaptureConfig::ring_bytes,
            "Size of the kernel's event buffer, rounded up to a power of two. A larger one absorbs longer bursts."),
        bytes_key("capture.body_bytes_max", {0, 16 * KIB}, &CaptureConfig::body_bytes_max,
                  "Captured bodies and statements are truncated to this size."),
        count_key("capture.routes_max", "routes", {1, 10'000}, &CaptureConfig::routes_max,
                  "Maximum number of routes per service in service metrics. Further routes are counted together."),
        count_key("capture.profile_hz", "samples per second", {0, 999}, &CaptureConfig::profile_hz,
                  "Sampling frequency of the CPU profiler. 0 disables it."),
        duration_key("capture.retention", {MINUTE, DAY}, &CaptureConfig::retention_ms,
                     "Retention period for captured tables."),
        duration_key("capture.stats_interval", {100, HOUR}, &CaptureConfig::stats_interval_ms,
                     "How often process, network and connection statistics and CPU profiles are recorded."),
    };
}

}  // namespace belfry::capture
