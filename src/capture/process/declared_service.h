#pragma once

#include <span>
#include <string>
#include <string_view>

namespace belfry::capture {

/// The identity that a process gives its OpenTelemetry SDK. Each part may be empty.
struct DeclaredService {
    std::string name;
    std::string name_space;
    std::string environment;
    std::string version;

    friend bool operator==(const DeclaredService&, const DeclaredService&) = default;
};

/// From OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES in `variables` (the content of /proc/PID/environ), and from the
/// equivalent Java system properties, which take precedence. No other variable is kept.
[[nodiscard]] DeclaredService declared_service(std::string_view variables, std::span<const std::string_view> arguments);

}  // namespace belfry::capture
