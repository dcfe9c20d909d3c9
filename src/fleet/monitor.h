#pragma once

#include "base/json.h"
#include "catalog/document.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::fleet {

inline constexpr size_t MONITORS_MAX = 500;  // per tenant; each uses a thread at each of its locations
inline constexpr std::string_view SERVER_LOCATION = "server";

/// An uptime monitor. A `heartbeat` monitor waits for requests to its URL; the others check a target from their locations.
struct Monitor {
    static constexpr std::string_view KIND = "monitor";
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

    [[nodiscard]] std::string_view type_name() const;
    [[nodiscard]] bool runs_at(std::string_view location) const;
    /// Appends the fields that a user sets to an open object.
    void write_settings(JsonWriter& json) const;
    /// As an agent receives it.
    void write_assignment(JsonWriter& json) const;

    [[nodiscard]] static Result<Monitor> from_request(std::string_view body);
    [[nodiscard]] static Result<Monitor> from_assignment(const JsonView& json);
    [[nodiscard]] static Result<Monitor> from_document(const catalog::Document& document);
};

}  // namespace belfry::fleet
