#pragma once

#include <cstdint>

namespace belfry::model {

/// A condition of Belfry itself. Each value has a row in `alarm::health_checks()`, in this order.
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
    replication,
    lag,
    ingestion,
    cardinality,
    crash,
    backlog,
};

}  // namespace belfry::model
