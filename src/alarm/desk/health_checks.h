#pragma once

#include "model/alarm.h"
#include "model/health_check.h"

#include <cstdint>
#include <span>
#include <string_view>

namespace belfry::alarm {

inline constexpr std::string_view HEALTH_METRIC = "belfry_health_level";

/// The value of HEALTH_METRIC. A warning raises the check's alarm; an error also fails `belfry status`.
enum class HealthLevel : uint8_t { ok, notice, warning, error };

/// Whose condition a check describes.
enum class HealthScope : uint8_t { node, installation, tenant, cluster, shards };

/// A row of the table behind the status page, `belfry status`, HEALTH_METRIC and Belfry's alarms about itself.
struct HealthCheckSpec {
    model::HealthCheck check;
    std::string_view id;  // the `check` label; stable across releases
    std::string_view title;
    HealthScope scope = HealthScope::node;
    std::string_view alarm_key;
    std::string_view alarm_name;
    model::Severity severity = model::Severity::high;
    int64_t for_ms = 60'000;
    std::string_view covered_by = {};  // see ReadyMade
    std::string_view page = "/status";
    std::string_view failure;  // completes "Belfry ..."
    std::string_view what_to_do;
};

[[nodiscard]] std::span<const HealthCheckSpec> health_checks();
[[nodiscard]] const HealthCheckSpec& spec_of(model::HealthCheck check);

}  // namespace belfry::alarm
