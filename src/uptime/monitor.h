#pragma once

#include "base/json.h"
#include "catalog/document.h"
#include "http/url_parts.h"
#include "resource/field.h"
#include "uptime/cron.h"
#include "uptime/http_options.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::uptime {

inline constexpr size_t MONITORS_MAX = 10'000;  // per tenant
/// What an agent supports. Version 2 adds HTTP options, retries and IPv6 ping, and reports every result.
/// Version 3 enforces `Monitor::is_restricted`.
inline constexpr int64_t MONITOR_PROTOCOL = 3;
inline constexpr std::string_view SERVER_LOCATION = "server";

/// An uptime monitor. A `heartbeat` monitor waits for requests to its URL; the others check a target from their locations.
struct Monitor {
    static constexpr std::string_view KIND = "monitor";
    static constexpr int64_t DEFAULT_RETRIES = 1;
    static constexpr int64_t DEFAULT_RETRY_INTERVAL_MS = 10'000;
    enum class Type : uint8_t { http, tcp, ping, certificate, heartbeat };

    std::string id;
    std::string tenant;
    int64_t revision = 0;  // when it was last saved
    std::string token;     // in the URL of a heartbeat monitor

    std::string name;
    Type type = Type::http;
    bool enabled = true;
    std::string target;  // a URL, HOST:PORT or a host
    int64_t interval_ms = 0;
    int64_t timeout_ms = 0;
    int64_t grace_ms = 0;
    std::string keyword;  // that an HTTP response must contain
    bool verify_tls = true;
    bool follow_redirects = true;
    int64_t certificate_days = 0;        // down if the certificate expires sooner
    std::vector<std::string> locations;  // agent names, or `SERVER_LOCATION`
    int64_t retries = DEFAULT_RETRIES;   // of a failed check, before its location is down
    int64_t retry_interval_ms = DEFAULT_RETRY_INTERVAL_MS;
    HttpOptions request;
    std::string schedule;  // a cron expression that replaces the interval of a heartbeat monitor
    std::string time_zone;
    std::optional<CronSchedule> cron;
    std::string schedule_error;  // a stored time zone can be missing on this node

    bool is_restricted = false;  // last saved by a tenant-bound caller, so the network rules of receivers apply
    // Added to the default rules by the location that runs it. They are neither stored nor sent.
    std::vector<std::string> allow_networks;
    std::vector<std::string> deny_networks;

    [[nodiscard]] std::string_view type_name() const;
    [[nodiscard]] bool runs_at(std::string_view location) const;
    /// The scheme, host and port of the target.
    [[nodiscard]] http::Url server() const;
    /// An agent with a lower `MONITOR_PROTOCOL` would ignore some of the settings.
    [[nodiscard]] int64_t required_protocol() const;
    /// Appends the fields that a user sets to an open object.
    void write_settings(JsonWriter& json, Secrets secrets = Secrets::masked) const;
    /// As an agent receives it.
    void write_assignment(JsonWriter& json) const;

    [[nodiscard]] static const std::vector<resource::Field>& fields();
    [[nodiscard]] static Result<Monitor> from_request(std::string_view body);
    [[nodiscard]] static Result<Monitor> from_assignment(const JsonView& json);
    [[nodiscard]] static Result<Monitor> from_document(const catalog::Document& document);
};

}  // namespace belfry::uptime
