#include "shard/config/config_keys.h"

#include "base/file.h"
#include "shard/config/shard_config.h"

namespace belfry::shard {
namespace {

bool address_has_credentials(std::string_view text) {
    return text.find_first_of("@=") != text.npos;
}

bool bucket_has_credentials(std::string_view text) {
    return text.find('?') != text.npos || (text.find('@') != text.npos && text.find(':') != text.rfind(':'));
}

bool is_file_content(std::string_view path) {
    const bool is_explicit_path = path.starts_with('/') || path.starts_with('.');
    return path.find_first_of(is_explicit_path ? "=:,{\n" : "=:,{\n ") != path.npos &&
           !real_file_system().exists(std::string(path));
}

/// A key whose value appears in errors, logs and the status.
schema::Key<ShardConfig> location_key(std::string name,
                                      std::string unit,
                                      bool (*has_credentials)(std::string_view),
                                      std::string ShardConfig::*field,
                                      std::string sentence) {
    auto key = schema::text_key(std::move(name), std::move(unit), schema::Shown::yes, field, std::move(sentence));
    key.set = [field, has_credentials](ShardConfig& config, const schema::RawValue& raw) -> Status {
        const Result<std::string> text = schema::as_text(raw);
        if (!text.ok()) return make_error(Code::invalid, "expected a string in quotes");
        config.*field = *text;
        if (!has_credentials(config.*field)) return {};
        return make_error(Code::invalid,
                          "must not contain credentials or parameters; put credentials in the files that "
                          "shards.properties (Kafka) and shards.credentials_file (S3) name, which must exist");
    };
    return key;
}

}  // namespace

schema::Keys<ShardConfig> shard_keys() {
    using schema::Shown;
    using schema::text_key;
    return {
        location_key(
            "shards.brokers", "host:port,...", address_has_credentials, &ShardConfig::brokers,
            "Kafka brokers that replicate incoming telemetry. Together with shards.bucket, enables sharded mode."),
        location_key("shards.properties", "path", is_file_content, &ShardConfig::properties,
                     "File with librdkafka properties, such as TLS and SASL settings."),
        text_key("shards.topic", "name", Shown::yes, &ShardConfig::topic,
                 "Name of the Kafka topic and of its consumer group. A missing topic is created."),
        schema::count_key("shards.count", "shards", {1, 1'024}, &ShardConfig::count,
                          "Number of shards, and of the topic's partitions. It cannot be changed later."),
        location_key("shards.bucket", "s3://bucket/prefix", bucket_has_credentials, &ShardConfig::bucket,
                     "Location of the shards' checkpoints. The server must support conditional writes."),
        location_key("shards.endpoint", "URL", address_has_credentials, &ShardConfig::endpoint,
                     "S3 endpoint; empty uses AWS_ENDPOINT_URL or Amazon S3."),
        text_key("shards.region", "name", Shown::yes, &ShardConfig::region, "S3 region; empty uses AWS_REGION."),
        text_key("shards.addressing", "path | virtual", Shown::yes, &ShardConfig::addressing,
                 "S3 addressing style; empty chooses it by the endpoint."),
        location_key("shards.credentials_file", "path", is_file_content, &ShardConfig::credentials_file,
                     "AWS shared credentials file; empty uses AWS's environment variables, or an IAM role."),
        location_key("shards.ca_file", "path", is_file_content, &ShardConfig::ca_file,
                     "CA certificates for the S3 endpoint."),
        location_key("shards.http_config_file", "path", is_file_content, &ShardConfig::http_config_file,
                     "YAML file with tls_config and proxy settings for the S3 endpoint."),
        text_key("shards.kms_key_id", "ID or ARN", Shown::yes, &ShardConfig::kms_key_id,
                 "KMS key that encrypts new objects (SSE-KMS); empty uses the bucket's default encryption."),
        schema::duration_key("shards.checkpoint_interval", {schema::SECOND, schema::HOUR},
                             &ShardConfig::checkpoint_interval_ms,
                             "Time between two checkpoints of a shard. A new owner replays Kafka from the last one."),
        schema::bytes_key("shards.checkpoint_bytes", {schema::MIB, 64 * schema::GIB}, &ShardConfig::checkpoint_bytes,
                          "A shard is checkpointed early after it has consumed this much."),
        schema::duration_key(
            "shards.checkpoint_retention", {0, 30 * schema::DAY}, &ShardConfig::checkpoint_retention_ms,
            "How long a checkpoint stays in the bucket after it was superseded, for backups, standbys and recovery."),
        schema::bytes_key("shards.cache_bytes", {0, 1ULL << 50}, &ShardConfig::cache_bytes,
                          "Local disk space for the compacted files of this node's shards; the rest is read from the "
                          "bucket. 0 is half of the disk."),
        schema::duration_key("shards.session_timeout", {6 * schema::SECOND, 5 * schema::MINUTE},
                             &ShardConfig::session_timeout_ms,
                             "The shards of a node that is down for this long move to other nodes."),
        schema::switch_key("shards.standby", &ShardConfig::standby,
                           "Keeps a second copy of each shard open on another node, so that queries survive a crash."),
        schema::switch_key("shards.delegate", &ShardConfig::delegate,
                           "As the leader, this node lets the others process scrapes and run the queries of rules."),
        schema::duration_key(
            "shards.auth_grace", {0, 365 * schema::DAY}, &ShardConfig::auth_grace_ms,
            "How long a node without a leader accepts keys and sessions, which may have been revoked; 0 is no limit."),
        schema::duration_key("shards.backup_interval", {0, 365 * schema::DAY}, &ShardConfig::backup_interval_ms,
                             "Time between backups of definitions, keys and topics to the bucket; 0 disables them."),
        schema::count_key("shards.backups_kept", "backups", {1, 10'000}, &ShardConfig::backups_kept,
                          "Number of scheduled backups to keep."),
        schema::duration_key("shards.forward_lead_max", {1'000, schema::DAY}, &ShardConfig::forward_lead_ms_max,
                             "When shards forward a backlog of metrics, how far one may be ahead of the slowest."),
        schema::switch_key("shards.accept_data_loss", &ShardConfig::accept_data_loss,
                           "Lets a shard skip records that Kafka has deleted too early, or that it cannot decode."),
        schema::switch_key(
            "shards.pushdown", &ShardConfig::pushdown,
            "Lets the shards filter and aggregate for this node's queries. Otherwise they send all selected data."),
    };
}

}  // namespace belfry::shard
