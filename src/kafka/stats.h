#pragma once

#include "base/counter.h"

namespace belfry::kafka {

inline Counter requests{"belfry_kafka_requests_total", "Kafka protocol requests handled."};
inline CounterFamily refused{"belfry_kafka_refused_total", "Kafka protocol connections closed, by reason.", {"reason"}};
inline Counter refused_positions{
    "belfry_kafka_positions_refused_total",
    "New consumer group offsets and transactions rejected because the state size limit was reached."};
inline Counter unreadable_batches{"belfry_kafka_unreadable_batches_total",
                                  "Stored batches that a reader skipped because their records cannot be decoded."};
inline Counter refused_partitions{"belfry_kafka_tenant_partitions_refused_total",
                                  "Requests for new partitions rejected by kafka.tenant_partitions_max."};
inline Counter expired_groups{"belfry_kafka_expired_groups_total",
                              "Inactive consumer groups whose committed offsets expired."};
inline Counter evicted_bytes{"belfry_kafka_evicted_bytes_total",
                             "Bytes of topic records deleted before their retention time by kafka.retention_bytes."};
inline Counter compactions{"belfry_kafka_compactions_total", "Topic partition compactions."};
inline Gauge connections_now{"belfry_kafka_connections", "Open Kafka protocol connections."};

}  // namespace belfry::kafka
