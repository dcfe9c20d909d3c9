#include "uptime/monitor.h"

#include "base/ascii.h"
#include "base/url_secrets.h"
#include "fleet/json_fields.h"
#include "uptime/idn.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

namespace belfry::uptime {
namespace {

using fleet::flag_field;
using fleet::line_field;
using fleet::NAME_BYTES_MAX;
using fleet::number_field;

constexpr std::array<std::string_view, 5> MONITOR_TYPES = {"http", "tcp", "ping", "certificate", "heartbeat"};
constexpr size_t TARGET_BYTES_MAX = 2048;
constexpr size_t LOCATIONS_MAX = 20;
constexpr int64_t MONITOR_DAY_MS = 86'400'000;

bool is_ipv6_address(const std::string& text) {
    in6_addr address{};
    return ::inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

/// Adds the scheme that people omit, and rejects what a check could not use.
Result<std::string> checked_target(Monitor::Type type, std::string target) {
    if (type == Monitor::Type::ping && is_ipv6_address(target)) return target;
    const size_t scheme_end = target.find("://");
    const bool has_scheme = scheme_end != std::string::npos && scheme_end < target.find_first_of("/?#");
    if (has_scheme) target.replace(0, scheme_end, lower(target.substr(0, scheme_end)));
    const bool is_url = type == Monitor::Type::http || type == Monitor::Type::certificate;
    if (is_url) target.resize(std::min(target.find('#'), target.size()));
    if (is_url && !has_scheme) target = "https://" + target;
    const std::string_view example = is_url                       ? "a URL such as https://example.org/health"
                                     : type == Monitor::Type::tcp ? "HOST:PORT"
                                                                  : "a host name or an IP address";
    const Error wrong = make_error(Code::invalid, "\"target\" must be {}", example);
    if (target.find(' ') != std::string::npos || (!is_url && target.find_first_of("/?@") != std::string::npos))
        return wrong;
    const Result<http::Url> url = http::parse_url(is_url ? target.substr(0, target.find('?')) : "http://" + target);
    if (!url.ok()) return make_error(Code::invalid, "{}: {}", wrong.message, url.error().message);
    const size_t colon = target.rfind(':');
    const bool has_port = colon != std::string::npos && colon + 1 < target.size() && !target.ends_with(']');
    if (type == Monitor::Type::tcp && !has_port) return wrong;
    if (type == Monitor::Type::ping && !has_port && is_ipv6_address(url->host)) return url->host;
    if (type == Monitor::Type::ping && colon != std::string::npos) return wrong;
    if (type == Monitor::Type::certificate && url->scheme != "https")
        return make_error(Code::invalid, "\"target\" of a certificate monitor must begin with https://");
    target.replace(target.find(url->host), url->host.size(), ascii_host(url->host));
    // A stored monitor must pass these checks again.
    if (target.size() > TARGET_BYTES_MAX)
        return make_error(Code::invalid, "\"target\" is longer than {} bytes", TARGET_BYTES_MAX);
    return target;
}

Result<std::vector<std::string>> read_locations(const JsonView& list) {
    if (list.is_null()) return std::vector{std::string(SERVER_LOCATION)};
    const Error wrong = make_error(Code::invalid, "\"locations\" must list 1 to {} agent names or \"{}\"",
                                   LOCATIONS_MAX, SERVER_LOCATION);
    if (!list.is_array() || list.size() == 0 || list.size() > LOCATIONS_MAX) return wrong;
    std::vector<std::string> out;
    for (size_t i = 0; i < list.size(); ++i) {
        std::string location = list.at(i).as_string().value_or("");
        if (location.empty() || location.size() > NAME_BYTES_MAX) return wrong;
        if (std::find(out.begin(), out.end(), location) == out.end()) out.push_back(std::move(location));
    }
    return out;
}

Status read_schedule(const JsonView& json, Monitor& out) {
    out.schedule = TRY(line_field(json, "schedule", NAME_BYTES_MAX));
    out.time_zone = TRY(line_field(json, "time_zone", NAME_BYTES_MAX));
    if (out.schedule.empty())
        return out.time_zone.empty() ? Status() : make_error(Code::invalid, "\"time_zone\" requires a \"schedule\"");
    if (out.type != Monitor::Type::heartbeat)
        return make_error(Code::invalid, "\"schedule\" applies only to heartbeat monitors");
    if (out.time_zone.empty() || equals_ignoring_case(out.time_zone, "UTC")) out.time_zone = "UTC";
    if (const auto zone = TimeZone::find(out.time_zone); zone.ok())
        out.cron = TRY(CronSchedule::parse(out.schedule, *zone).context("\"schedule\""));
    else
        out.schedule_error = fmt::format(
            "\"time_zone\": {}; expected a case-sensitive name from the server's tzdata, such as Europe/Berlin",
            zone.error().message);
    return {};
}

Result<Monitor> read_settings(const JsonView& json) {
    Monitor out;
    out.name = TRY(fleet::name_field(json));
    const auto* type = std::find(MONITOR_TYPES.begin(), MONITOR_TYPES.end(), lower(json.string_or("type", "")));
    if (type == MONITOR_TYPES.end())
        return make_error(Code::invalid, "\"type\" must be http, tcp, ping, certificate or heartbeat");
    out.type = static_cast<Monitor::Type>(type - MONITOR_TYPES.begin());
    out.enabled = TRY(flag_field(json, "enabled", true));
    TRY(read_schedule(json, out));
    out.request = TRY(HttpOptions::read(json));
    if (out.request != HttpOptions() && out.type != Monitor::Type::http)
        return make_error(Code::invalid, "accepted statuses, headers and authentication apply only to HTTP monitors");
    if (out.type == Monitor::Type::heartbeat) {
        if (!json.get("retries").is_null() || !json.get("retry_interval_ms").is_null())
            return make_error(Code::invalid, "retries do not apply to heartbeat monitors; set \"grace_ms\" instead");
        out.interval_ms = TRY(number_field(json, "interval_ms", {MONITOR_DAY_MS, 1'000, 366 * MONITOR_DAY_MS}));
        out.grace_ms = TRY(number_field(json, "grace_ms",
                                        {std::min<int64_t>(out.interval_ms, 3'600'000), 1'000, 31 * MONITOR_DAY_MS}));
        return out;
    }
    out.target = TRY(checked_target(out.type, TRY(line_field(json, "target", TARGET_BYTES_MAX))));
    out.interval_ms = TRY(number_field(json, "interval_ms", {60'000, 1'000, MONITOR_DAY_MS}));
    out.timeout_ms = TRY(number_field(json, "timeout_ms", {10'000, 100, 60'000}));
    out.retries = TRY(number_field(json, "retries", {Monitor::DEFAULT_RETRIES, 0, 100}));
    out.retry_interval_ms =
        TRY(number_field(json, "retry_interval_ms", {Monitor::DEFAULT_RETRY_INTERVAL_MS, 1'000, MONITOR_DAY_MS}));
    out.keyword = TRY(line_field(json, "keyword", NAME_BYTES_MAX));
    if (!out.keyword.empty() && out.type != Monitor::Type::http)
        return make_error(Code::invalid, "\"keyword\" applies only to HTTP monitors");
    out.verify_tls = TRY(flag_field(json, "verify_tls", true));
    out.follow_redirects = TRY(flag_field(json, "follow_redirects", true));
    out.certificate_days = TRY(number_field(json, "certificate_days", {14, 0, 365}));
    out.locations = TRY(read_locations(json.get("locations")));
    return out;
}

}  // namespace

std::string_view Monitor::type_name() const {
    return MONITOR_TYPES[static_cast<size_t>(type)];
}

bool Monitor::runs_at(std::string_view location) const {
    return enabled && std::find(locations.begin(), locations.end(), location) != locations.end();
}

http::Url Monitor::server() const {
    if (type == Type::ping) return {.host = target};
    const Result<http::Url> url =
        http::parse_url(type == Type::tcp ? "http://" + target : target.substr(0, target.find('?')));
    return url.ok() ? *url : http::Url();
}

int64_t Monitor::required_protocol() const {
    if (is_restricted) return 3;
    const bool has_default_retries = retries == DEFAULT_RETRIES && retry_interval_ms == DEFAULT_RETRY_INTERVAL_MS;
    return has_default_retries && request == HttpOptions() && !is_ipv6_address(target) ? 1 : 2;
}

void Monitor::write_settings(JsonWriter& json, Secrets secrets) const {
    json.field("name", name).field("type", type_name()).field("enabled", enabled).field("interval_ms", interval_ms);
    if (type == Type::heartbeat) {
        json.field("grace_ms", grace_ms);
        if (!schedule.empty()) json.field("schedule", schedule).field("time_zone", time_zone);
        return;
    }
    json.field("target", secrets == Secrets::masked ? masked_url(target) : target).field("timeout_ms", timeout_ms);
    // Defaults are omitted, so that a node of an earlier release accepts what a client has read here.
    if (retries != DEFAULT_RETRIES) json.field("retries", retries);
    if (retry_interval_ms != DEFAULT_RETRY_INTERVAL_MS) json.field("retry_interval_ms", retry_interval_ms);
    request.write(json, secrets);
    if (type == Type::http) json.field("keyword", keyword).field("follow_redirects", follow_redirects);
    if (type == Type::certificate) json.field("certificate_days", certificate_days);
    if (type == Type::http || type == Type::certificate) json.field("verify_tls", verify_tls);
    json.key("locations").begin_array();
    for (const std::string& location : locations)
        json.string(location);
    json.end_array();
}

void Monitor::write_assignment(JsonWriter& json) const {
    write_settings(json.begin_object().field("id", id).field("revision", revision), Secrets::included);
    if (is_restricted) json.field("restricted", true);
    json.end_object();
}

Result<Monitor> Monitor::from_request(std::string_view body) {
    const JsonView json = TRY(fleet::parse_resource(body, fields()));
    Monitor out = TRY(read_settings(json));
    if (!out.schedule_error.empty()) return Error(Code::invalid, out.schedule_error);
    return out;
}

Result<Monitor> Monitor::from_assignment(const JsonView& json) {
    Monitor out = TRY(read_settings(json));
    out.id = json.string_or("id", "");
    out.revision = json.int_or("revision", 0);
    out.is_restricted = TRY(flag_field(json, "restricted", false));
    return out;
}

Result<Monitor> Monitor::from_document(const catalog::Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json));
    Monitor out = TRY(read_settings(json));
    out.id = document.id;
    out.tenant = document.tenant;
    out.revision = document.updated_ms;
    out.token = json.string_or("token", "");
    out.is_restricted = TRY(flag_field(json, "restricted", false));
    return out;
}

}  // namespace belfry::uptime
