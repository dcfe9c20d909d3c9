#include "kafka/config_keys.h"

#include "kafka/feed_formats.h"
#include "kafka/kafka_config.h"

namespace belfry::kafka {

using namespace schema;

namespace {

std::vector<std::string> format_names() {
    std::vector<std::string> out;
    for (const FeedFormat& format : FEED_FORMATS)
        out.emplace_back(format.name);
    return out;
}

bool read_external(std::string_view name, const std::string& value, ExternalBroker& out) {
    if (name == "brokers")
        out.brokers = value;
    else if (name == "properties")
        out.properties = value;
    else
        return false;
    return true;
}

void write_external(const ExternalBroker& one, RawTable& out) {
    if (!one.brokers.empty()) out.emplace_back("brokers", one.brokers);
    if (!one.properties.empty()) out.emplace_back("properties", one.properties);
}

Result<TopicIntake> read_intake(const RawTable& table) {
    TopicIntake out;
    for (const auto& [name, value] : table) {
        if (name == "topic")
            out.topic = value;
        else if (name == "as")
            out.as = TRY(as_choice(RawValue(value), format_names()).context("as"));
        else if (name == "tenant")
            out.tenant = value;
        else if (!read_external(name, value, out.external))
            return make_error(Code::invalid, "unknown field in kafka.ingest: {}", name);
    }
    if (out.topic.empty() || out.as.empty())
        return make_error(Code::invalid, "kafka.ingest requires the fields 'topic' and 'as'");
    return out;
}

RawTable write_intake(const TopicIntake& one) {
    RawTable out = {{"topic", one.topic}, {"as", one.as}, {"tenant", one.tenant}};
    write_external(one.external, out);
    return out;
}

Result<TopicOutlet> read_outlet(const RawTable& table) {
    TopicOutlet out;
    for (const auto& [name, value] : table) {
        if (name == "from")
            out.from = value;
        else if (name == "topic")
            out.topic = value;
        else if (name == "tenant")
            out.tenant = value;
        else if (!read_external(name, value, out.external))
            return make_error(Code::invalid, "unknown field in kafka.send: {}", name);
    }
    if (out.from.empty() || out.external.brokers.empty())
        return make_error(Code::invalid, "kafka.send requires the fields 'from' and 'brokers'");
    if (out.topic.empty()) out.topic = out.from;
    return out;
}

RawTable write_outlet(const TopicOutlet& one) {
    RawTable out = {{"from", one.from}, {"topic", one.topic}, {"tenant", one.tenant}};
    write_external(one.external, out);
    return out;
}

}  // namespace

Keys<KafkaConfig> kafka_keys() {
    return {
        text_key("kafka.listen", "host:port", Shown::yes, &KafkaConfig::listen,
                 "Listen address for the Kafka protocol; empty disables it. A port in use causes only a warning."),
        text_key("kafka.advertised", "host:port", Shown::yes, &KafkaConfig::advertised,
                 "Address advertised to clients; empty uses the address the client connected to."),
        switch_key("kafka.makes_topics", &KafkaConfig::makes_topics,
                   "Create a topic automatically when a client requests one that does not exist."),
        count_key("kafka.partitions", "partitions", {1, 1'000}, &KafkaConfig::partitions,
                  "Default number of partitions for new topics."),
        count_key("kafka.tenant_partitions_max", "partitions", {1, 10'000}, &KafkaConfig::tenant_partitions_max,
                  "Maximum number of partitions per tenant; the default tenant is exempt."),
        duration_key("kafka.offsets_retention", {HOUR, 1000 * YEAR}, &KafkaConfig::offsets_retention_ms,
                     "Committed offsets expire when their consumer group has had no members and no commits for this "
                     "long."),
        tables_key("kafka.ingest", "tables {topic, as, tenant, brokers, properties}", &KafkaConfig::ingest, read_intake,
                   write_intake,
                   "Topics to ingest as otlp_metrics, otlp_traces, otlp_logs, zipkin, haystack, monasca_metrics, "
                   "influx, prometheus, metric_json or log_json; set brokers to consume from an external Kafka."),
        tables_key("kafka.send", "tables {from, topic, tenant, brokers, properties}", &KafkaConfig::send, read_outlet,
                   write_outlet, "Topics, including Belfry's internal topics, to forward to an external Kafka."),
        bytes_key("kafka.write_rate", {0, 1ULL << 50}, &KafkaConfig::write_rate,
                  "Produce quota: record bytes per second per user; 0 is unlimited."),
        bytes_key("kafka.read_rate", {0, 1ULL << 50}, &KafkaConfig::read_rate,
                  "Fetch quota: record bytes per second per user; 0 is unlimited."),
        duration_key("kafka.retention", {MINUTE, 1000 * YEAR}, &KafkaConfig::retention_ms,
                     "Default topic retention; a topic's retention.ms overrides it."),
        bytes_key("kafka.bytes_max", {16 * MIB, 1ULL << 50}, &KafkaConfig::bytes_max,
                  "Maximum total size of all topics. Above it, producers are rejected and no record is deleted early. "
                  "Ignored if kafka.retention_bytes is set."),
        bytes_key("kafka.retention_bytes", {0, 1ULL << 50}, &KafkaConfig::retention_bytes,
                  "Size-based retention for all topics together. Above it, the oldest records of the largest topics "
                  "are deleted, except in topics with their own retention.ms; 0 disables it."),
        bytes_key("kafka.record_bytes_max", {KIB, 32 * MIB}, &KafkaConfig::record_bytes_max,
                  "Maximum size of a record batch as sent; larger batches are rejected."),
        bytes_key("kafka.request_bytes_max", {MIB, GIB}, &KafkaConfig::request_bytes_max,
                  "Maximum request size; a connection that sends a larger request is closed."),
        bytes_key("kafka.waiting_bytes_max", {MIB, 64 * GIB}, &KafkaConfig::waiting_bytes_max,
                  "Memory limit for in-flight requests across all connections; at the limit, connections wait. "
                  "Fetch responses have a separate budget of this size, and get smaller as it runs out."),
        count_key("kafka.connections_max", "connections", {1, 100'000}, &KafkaConfig::connections_max,
                  "Maximum open connections; further connections are closed."),
        duration_key("kafka.idle", {SECOND, 365 * DAY}, &KafkaConfig::idle_ms,
                     "Idle connections are closed after this time."),
    };
}

}  // namespace belfry::kafka
