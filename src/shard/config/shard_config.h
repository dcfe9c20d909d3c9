#pragma once

#include <cstdint>
#include <string>

namespace belfry::shard {

/// Sharded mode: telemetry is partitioned over a Kafka topic and stored in a bucket.
struct ShardConfig {
    std::string brokers;  // empty: sharded mode is off
    std::string properties;
    std::string topic = "belfry-shards";
    uint32_t count = 16;
    std::string bucket;
    std::string endpoint;
    std::string region;
    std::string addressing;
    std::string credentials_file;
    std::string ca_file;
    std::string http_config_file;
    std::string kms_key_id;
    int64_t checkpoint_interval_ms = 300'000;
    uint64_t checkpoint_bytes = 128ULL << 20;
    int64_t checkpoint_retention_ms = 3'600'000;
    uint64_t cache_bytes = 0;  // 0: half of the disk
    int64_t session_timeout_ms = 30'000;
    int64_t auth_grace_ms = 30'000;           // 0: no limit
    int64_t backup_interval_ms = 86'400'000;  // 0: no scheduled backups
    uint32_t backups_kept = 7;
    int64_t forward_lead_ms_max = 1'800'000;
    bool accept_data_loss = false;
    bool pushdown = true;
    bool standby = false;
    bool delegate = true;

    [[nodiscard]] bool is_enabled() const { return !brokers.empty() || !bucket.empty(); }
};

}  // namespace belfry::shard
