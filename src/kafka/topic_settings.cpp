#include "kafka/topic_settings.h"

#include "base/number.h"

namespace belfry::kafka {
namespace {

constexpr size_t NAME_BYTES_MAX = 249;
constexpr std::string_view CLEANUP = "cleanup.policy";
constexpr std::string_view RETENTION = "retention.ms";
constexpr std::string_view BATCH_BYTES = "max.message.bytes";
constexpr std::string_view DELETED = "delete.retention.ms";
constexpr std::string_view DIRTY = "min.cleanable.dirty.ratio";
constexpr int64_t DELETED_MS = 86'400'000;
constexpr double DIRTY_RATIO = 0.5;

/// Others are taken and shown, for clients set them, and change nothing: Belfry decides how it keeps files.
constexpr std::string_view WITHOUT_EFFECT[] = {"belfry.description",  // people's own
                                               "compression.type",
                                               "file.delete.delay.ms",
                                               "flush.messages",
                                               "flush.ms",
                                               "index.interval.bytes",
                                               "max.compaction.lag.ms",
                                               "message.timestamp.type",
                                               "min.compaction.lag.ms",
                                               "min.insync.replicas",
                                               "preallocate",
                                               "retention.bytes",
                                               "segment.bytes",
                                               "segment.index.bytes",
                                               "segment.jitter.ms",
                                               "segment.ms",
                                               "message.timestamp.difference.max.ms",
                                               "unclean.leader.election.enable"};

std::string_view value_of(const TopicInfo& topic, std::string_view name, std::string_view fallback) {
    const auto at = topic.settings.find(name);
    return at == topic.settings.end() ? fallback : std::string_view(at->second);
}

}  // namespace

bool is_topic_name(std::string_view name) {
    return !name.empty() && name.size() <= NAME_BYTES_MAX && name != "." && name != ".." &&
           std::all_of(name.begin(), name.end(), [](char c) {
               return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
                      c == '_' || c == '-';
           });
}

Status check_setting(std::string_view name, std::string_view value) {
    if (name == CLEANUP) {
        if (value == "delete" || value == "compact" || value == "compact,delete" || value == "delete,compact")
            return {};
        return make_error(Code::invalid, "{} must be delete or compact, not {}", name, value);
    }
    if (name == DIRTY) {
        const auto ratio = parse_double(value);
        if (ratio && *ratio >= 0 && *ratio <= 1) return {};
        return make_error(Code::invalid, "{} must be from 0 to 1, not {}", name, value);
    }
    if (name == RETENTION || name == BATCH_BYTES || name == DELETED) {
        const auto number = parse_int(value);
        if (number && *number >= -1) return {};
        return make_error(Code::invalid, "{} must be a number, or -1 for no limit, not {}", name, value);
    }
    if (std::find(std::begin(WITHOUT_EFFECT), std::end(WITHOUT_EFFECT), name) != std::end(WITHOUT_EFFECT)) return {};
    return make_error(Code::invalid, "unknown setting {}", name);
}

std::vector<TopicSetting> settings_of(const TopicInfo& topic, const KafkaConfig& config) {
    std::vector<TopicSetting> out = {{std::string(CLEANUP), "delete", true},
                                     {std::string(RETENTION), std::to_string(config.retention_ms), true},
                                     {std::string(BATCH_BYTES), std::to_string(config.record_bytes_max), true}};
    for (const auto& [name, value] : topic.settings) {
        const auto known = std::find_if(out.begin(), out.end(), [&, &n = name](const auto& s) { return s.name == n; });
        if (known == out.end())
            out.push_back({name, value, false});
        else
            *known = {name, value, false};
    }
    return out;
}

// What is compacted stays in the log until that is done (kafka/compactor).
int64_t keep_ms(const TopicInfo& topic, const KafkaConfig& config) {
    if (topic.is_compacted()) return INT64_MAX;
    const int64_t out = parse_int(value_of(topic, RETENTION, "")).value_or(config.retention_ms);
    return out < 0 ? INT64_MAX : out;
}

bool is_protected(const TopicInfo& topic) {
    return topic.is_compacted() || topic.settings.contains(RETENTION);
}

int64_t keep_compacted_ms(const TopicInfo& topic, const KafkaConfig& config) {
    if (value_of(topic, CLEANUP, "delete").find("delete") == std::string_view::npos) return INT64_MAX;
    const int64_t out = parse_int(value_of(topic, RETENTION, "")).value_or(config.retention_ms);
    return out < 0 ? INT64_MAX : out;
}

int64_t keep_deleted_ms(const TopicInfo& topic) {
    const int64_t out = parse_int(value_of(topic, DELETED, "")).value_or(DELETED_MS);
    return out < 0 ? INT64_MAX : out;
}

double dirty_ratio(const TopicInfo& topic) {
    return parse_double(value_of(topic, DIRTY, "")).value_or(DIRTY_RATIO);
}

uint64_t record_bytes_max(const TopicInfo& topic, const KafkaConfig& config) {
    const int64_t own = parse_int(value_of(topic, BATCH_BYTES, "")).value_or(-1);
    return own < 0 ? config.record_bytes_max : std::min(config.record_bytes_max, static_cast<uint64_t>(own));
}

}  // namespace belfry::kafka
