#include "cluster/shared_settings.h"

#include "base/hash.h"
#include "base/log.h"
#include "config/keys.h"

namespace belfry::cluster {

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

SharedSettings shared_settings(const config::Config& config) {
    SharedSettings out;
    for (const std::string_view name : shared_keys()) {
        const config::Key* key = config::find_key(name);
        INVARIANT(key != nullptr, "a shared key is a key of the configuration");
        out.emplace(name, key->print(config));
    }
    return out;
}

std::string hash_of_shared_keys(const config::Config& config) {
    // Earlier releases default to 16 GiB. Nodes with default settings must be able to join across versions.
    config::Config hashed = config;
    if (hashed.kafka.retention_bytes == 0) hashed.kafka.retention_bytes = 16ULL << 30;
    const SharedSettings settings = shared_settings(hashed);
    std::string all;
    for (const std::string_view name : shared_keys())
        all += fmt::format("{}={}\n", name, settings.at(std::string(name)));
    return fmt::format("{:016x}", hash64(all));
}

Status use_agreed_settings(config::Loaded& loaded, const SharedSettings& agreed) {
    config::Overrides differences;
    for (const auto& [key, configured] : shared_settings(loaded.config)) {
        const auto value = agreed.find(key);
        if (value == agreed.end() || value->second == configured) continue;
        log_warn("cluster", "a shared setting takes effect only when all nodes are configured with the same value",
                 {{"key", key}, {"configured", configured}, {"in_effect", value->second}});
        differences.emplace_back(key, value->second);
    }
    return config::override_keys(loaded, differences, "cluster");
}

}  // namespace belfry::cluster
