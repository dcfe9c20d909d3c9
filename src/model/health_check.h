#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace belfry::model {

/// A condition of Belfry itself. Each value has a row in `health_checks()`, in this order.
enum class HealthCheck : uint8_t {
    quorum,
    consumers,
    disk,
    data_loss,
    storage,
    configuration,
    routing,
    receivers,
    notified,
    evaluation,
    heartbeat,
    forwarding,
    backups,
    shards,
    topics,
    collection,
    clock,
    cluster,
    ingestion,
};

struct HealthCheckSpec {
    HealthCheck check;
    std::string_view id;     // the `check` label; stable across releases
    std::string_view title;  // what holds while the check passes
    std::string_view page;   // path in the web UI
    std::string_view what_to_do;
};

[[nodiscard]] std::span<const HealthCheckSpec> health_checks();
[[nodiscard]] const HealthCheckSpec& spec_of(HealthCheck check);

}  // namespace belfry::model
