#include "config/keys.h"

#include "alarm/anomaly/config_keys.h"
#include "alarm/desk/config_keys.h"
#include "alarm/rules/config_keys.h"
#include "alarm/threshold/config_keys.h"
#include "alarm/transform/config_keys.h"
#include "api/auth/config_keys.h"
#include "api/identity/config_keys.h"
#include "api/oidc/config_keys.h"
#include "api/prometheus/config_keys.h"
#include "audit/config_keys.h"
#include "base/text.h"
#include "capture/config_keys.h"
#include "catalog/config_keys.h"
#include "cluster/links/config_keys.h"
#include "config/server_keys.h"
#include "entity/config_keys.h"
#include "events/config_keys.h"
#include "fleet/config_keys.h"
#include "forward/config_keys.h"
#include "http/config_keys.h"
#include "ingest/agent/config_keys.h"
#include "ingest/files/config_keys.h"
#include "ingest/fluent/config_keys.h"
#include "ingest/gelf/config_keys.h"
#include "ingest/graphite/config_keys.h"
#include "ingest/host/config_keys.h"
#include "ingest/jaeger/config_keys.h"
#include "ingest/journald/config_keys.h"
#include "ingest/logs/config_keys.h"
#include "ingest/metric/config_keys.h"
#include "ingest/monasca/config_keys.h"
#include "ingest/otlp/config_keys.h"
#include "ingest/scrape/config_keys.h"
#include "ingest/self/config_keys.h"
#include "ingest/statsd/config_keys.h"
#include "ingest/syslog/config_keys.h"
#include "ingest/traces/config_keys.h"
#include "ingest/xray/config_keys.h"
#include "insight/config_keys.h"
#include "journal/config_keys.h"
#include "kafka/config_keys.h"
#include "notify/config_keys.h"
#include "query/config_keys.h"
#include "queue/config_keys.h"
#include "shard/config/config_keys.h"
#include "store/blob/config_keys.h"
#include "store/log/config_keys.h"
#include "store/metric/config_keys.h"
#include "store/trace/config_keys.h"

namespace belfry::config {
namespace {

template <typename Part>
void add(std::vector<Key>& all, Part Config::*part, schema::Keys<Part> keys) {
    for (schema::Key<Part>& key : keys)
        all.push_back(schema::nested(part, std::move(key)));
}

/// One row a table of a folder. The keys of one [section] must follow each other.
std::vector<Key> make_keys() {
    std::vector<Key> all;
    add(all, &Config::server, server_keys());
    add(all, &Config::cluster, cluster::cluster_keys());
    add(all, &Config::auth, api::auth_keys());
    add(all, &Config::catalog, catalog::catalog_keys());
    add(all, &Config::identity, api::identity_keys());
    add(all, &Config::oidc, api::oidc_keys());
    add(all, &Config::audit, audit::audit_keys());
    add(all, &Config::http, http::http_keys());
    add(all, &Config::journal, journal::journal_keys());
    add(all, &Config::queue, queue::queue_keys());
    add(all, &Config::metric, ingest::metric_keys());
    add(all, &Config::metric_store, store::metric_store_keys());
    add(all, &Config::query, query::query_keys());
    add(all, &Config::trace_store, store::trace_store_keys());
    add(all, &Config::log_store, store::log_store_keys());
    add(all, &Config::logs, ingest::log_keys());
    add(all, &Config::blob_store, store::blob_store_keys());
    add(all, &Config::bulk, api::bulk_keys());
    add(all, &Config::forward, forward::forward_keys());
    add(all, &Config::otlp, ingest::otlp::otlp_keys());
    add(all, &Config::span, ingest::span_keys());
    add(all, &Config::span_limits, ingest::span_limit_keys());
    add(all, &Config::span_rules, ingest::span_rule_keys());
    add(all, &Config::host, ingest::host::host_keys());
    add(all, &Config::capture, capture::capture_keys());
    add(all, &Config::self, ingest::self::self_keys());
    add(all, &Config::agent, ingest::agent::agent_keys());
    add(all, &Config::fleet, fleet::fleet_keys());
    add(all, &Config::events, events::events_keys());
    add(all, &Config::insights, insight::insight_keys());
    add(all, &Config::entities, entity::entity_keys());
    add(all, &Config::shards, shard::shard_keys());
    add(all, &Config::transform, alarm::transform_keys());
    add(all, &Config::graphite, ingest::graphite::graphite_keys());
    add(all, &Config::statsd, ingest::statsd::statsd_keys());
    add(all, &Config::jaeger, ingest::jaeger::jaeger_keys());
    add(all, &Config::xray, ingest::xray::xray_keys());
    add(all, &Config::kafka, kafka::kafka_keys());
    add(all, &Config::syslog, ingest::syslog::syslog_keys());
    add(all, &Config::files, ingest::files::files_keys());
    add(all, &Config::journald, ingest::journald::journald_keys());
    add(all, &Config::fluent, ingest::fluent::fluent_keys());
    add(all, &Config::gelf, ingest::gelf::gelf_keys());
    add(all, &Config::scrape, ingest::scrape::scrape_keys());
    add(all, &Config::monasca, ingest::monasca::monasca_keys());
    add(all, &Config::rules, alarm::rules_keys());
    add(all, &Config::notify, notify::notify_keys());
    add(all, &Config::alarms, catalog::alarm_store_keys());
    add(all, &Config::notify, notify::routing_keys());
    add(all, &Config::alarm_desk, alarm::desk_keys());
    add(all, &Config::threshold, alarm::threshold_keys());
    add(all, &Config::query_alarms, alarm::query_alarm_keys());
    add(all, &Config::anomaly, alarm::anomaly_keys());
    return all;
}

}  // namespace

const std::vector<Key>& keys() {
    static const std::vector<Key> table = make_keys();
    return table;
}

const Key* find_key(std::string_view name) {
    for (const Key& key : keys()) {
        if (key.name == name) return &key;
    }
    return nullptr;
}

std::string_view nearest_key(std::string_view name) {
    std::string_view best;
    size_t best_distance = std::numeric_limits<size_t>::max();
    for (const Key& key : keys()) {
        // a right name in the wrong section is nearer than a similar one
        const bool same_last_part = key.last_part() == name.substr(name.rfind('.') + 1);
        const size_t distance = same_last_part ? 1 : edit_distance(name, key.name);
        if (distance < best_distance) {
            best_distance = distance;
            best = key.name;
        }
    }
    return best;
}

}  // namespace belfry::config
