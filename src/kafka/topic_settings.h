#pragma once

#include "base/result.h"
#include "kafka/kafka_config.h"
#include "kafka/state.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::kafka {

/// Letters, digits, '.', '_' and '-', at most 249.
[[nodiscard]] bool is_topic_name(std::string_view name);

/// As DescribeConfigs numbers them.
enum class SettingType : int8_t { unknown = 0, boolean = 1, string = 2, int32 = 3, int64 = 5, float64 = 6, list = 7 };

struct TopicSetting {
    std::string name;  // Kafka's
    std::string value;
    bool is_default = false;
    SettingType type = SettingType::unknown;
};
/// All settings that a topic has.
[[nodiscard]] std::vector<TopicSetting> settings_of(const TopicInfo& topic, const KafkaConfig& config);
/// Validates the settings and rewrites them in their canonical form. `invalid` names what is wrong.
[[nodiscard]] Status normalize_settings(TopicInfo& topic);
/// Adds the items of `value` to a list setting, or removes them from it.
enum class ListChange { append, subtract };
[[nodiscard]] Status change_list(TopicInfo& topic, const std::string& name, std::string_view value, ListChange change);
/// Its cleanup.policy includes `delete`.
[[nodiscard]] bool deletes_old_records(const TopicInfo& topic);

/// message.timestamp.*
struct TimestampRules {
    bool uses_append_time = false;
    int64_t before_ms_max = INT64_MAX;
    int64_t after_ms_max = INT64_MAX;

    /// A negative timestamp means that the record has none.
    [[nodiscard]] bool allows(int64_t ms, int64_t now_ms) const {
        return uses_append_time || ms < 0 || (now_ms - ms <= before_ms_max && ms - now_ms <= after_ms_max);
    }
};
[[nodiscard]] TimestampRules timestamp_rules(const TopicInfo& topic);

/// How long its records are kept; INT64_MAX: for ever.
[[nodiscard]] int64_t keep_ms(const TopicInfo& topic, const KafkaConfig& config);
/// It is compacted or has its own retention.ms, so `kafka.retention_bytes` must not delete its records.
[[nodiscard]] bool is_protected(const TopicInfo& topic);
/// Once compacted, records older than this go; INT64_MAX: they stay.
[[nodiscard]] int64_t keep_compacted_ms(const TopicInfo& topic, const KafkaConfig& config);
/// retention.bytes, of each partition; UINT64_MAX: no limit.
[[nodiscard]] uint64_t keep_bytes(const TopicInfo& topic);
/// min.compaction.lag.ms and max.compaction.lag.ms.
[[nodiscard]] int64_t compaction_lag_ms_min(const TopicInfo& topic);
[[nodiscard]] int64_t compaction_lag_ms_max(const TopicInfo& topic);
/// How long a compacted topic says that a key is gone.
[[nodiscard]] int64_t keep_deleted_ms(const TopicInfo& topic);
/// It is compacted when so much of it is new.
[[nodiscard]] double dirty_ratio(const TopicInfo& topic);
/// Of one batch.
[[nodiscard]] uint64_t record_bytes_max(const TopicInfo& topic, const KafkaConfig& config);

}  // namespace belfry::kafka
