#include "app/cluster/shared_keys.h"

#include "base/hash.h"
#include "config/keys.h"

namespace belfry::app {

const std::vector<std::string_view>& shared_keys() {
    static const std::vector<std::string_view> NAMES = {
        "server.retention",
        "metric.retention",
        "metric.retention_bytes",
        "metric.downsample",
        "metric.metadata_max",
        "metric.out_of_order_samples_max",
        "metric.exemplars_per_series_max",
        "metric.exemplars_max",
        "trace.retention",
        "trace.retention_bytes",
        "trace.keep_ratio",
        "trace.keep_least",
        "logs.retention",
        "logs.retention_bytes",
        "blob.retention",
        "blob.retention_bytes",
        "kafka.retention",
        "kafka.retention_bytes",
        "alarms.max",
        "alarms.history",
        "alarms.history_max",
        "alarms.delay",
        "alarms.expression_bytes_max",
        "alarms.expression_subs_max",
        "alarms.expression_times_max",
        "alarms.expression_period_max",
        "alarms.metrics_listed_max",
        "alarms.waiting_metrics_max",
        "catalog.dashboard_versions_max",
    };
    return NAMES;
}

std::string hash_of_shared_keys(const config::Config& config) {
    // Earlier releases default to 16 GiB. Nodes with default settings must be able to join across versions.
    config::Config hashed = config;
    if (hashed.kafka.retention_bytes == 0) hashed.kafka.retention_bytes = 16ULL << 30;
    std::string all;
    for (const std::string_view name : shared_keys()) {
        const config::Key* key = config::find_key(name);
        INVARIANT(key != nullptr, "a shared key is a key of the configuration");
        all += fmt::format("{}={}\n", name, key->print(hashed));
    }
    return fmt::format("{:016x}", hash64(all));
}

}  // namespace belfry::app
