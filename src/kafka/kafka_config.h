#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::kafka {

/// An external Kafka cluster.
struct ExternalBroker {
    std::string brokers;     // "host:port,host:port"; "": none, but Belfry itself
    std::string properties;  // a file with the client's settings, a name=value a line; "": none
};

/// A topic whose records are metrics, spans or lines of logs.
struct TopicIntake {
    std::string topic;
    std::string as;  // their format
    std::string tenant = "default";
    ExternalBroker external;
};

/// A topic of Belfry whose records are sent on.
struct TopicOutlet {
    std::string from;
    std::string topic;  // there
    std::string tenant = "default";
    ExternalBroker external;
};

struct KafkaConfig {
    std::string listen = "127.0.0.1:9092";   // "" is off
    std::string advertised;                  // "" tells clients the address that they connected to
    uint32_t connections_max = 1'000;        // each has a thread
    int64_t idle_ms = 600'000;               // a connection that asks nothing for so long is closed
    uint64_t record_bytes_max = 8ULL << 20;  // one batch of records, as it is sent
    uint64_t request_bytes_max = 100ULL << 20;
    uint64_t waiting_bytes_max = 256ULL << 20;        // requests of all connections that are being read or answered
    bool makes_topics = true;                         // a topic that does not exist is made when it is asked for
    uint32_t partitions = 1;                          // of a topic whose maker does not say
    uint32_t tenant_partitions_max = 2'500;           // of each tenant other than the default one
    int64_t offsets_retention_ms = 7LL * 86'400'000;  // of an inactive consumer group
    std::vector<TopicIntake> ingest;
    std::vector<TopicOutlet> send;
    uint64_t write_rate = 0;                  // bytes of records a second that one user may write; 0: no limit
    uint64_t read_rate = 0;                   // and read
    int64_t retention_ms = 7LL * 86'400'000;  // of a topic that says nothing else
    uint64_t bytes_max = 16ULL << 30;         // of all topics together; past it producers are rejected
    uint64_t retention_bytes = 0;             // when not 0, it replaces `bytes_max`: past it records are evicted
};

}  // namespace belfry::kafka
