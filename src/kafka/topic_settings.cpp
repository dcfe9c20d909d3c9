#include "kafka/topic_settings.h"

#include "base/ascii.h"
#include "base/number.h"

namespace belfry::kafka {
namespace {

constexpr size_t NAME_BYTES_MAX = 249;
constexpr std::string_view CLEANUP = "cleanup.policy";
constexpr std::string_view RETENTION = "retention.ms";
constexpr std::string_view BATCH_BYTES = "max.message.bytes";
constexpr std::string_view DELETED = "delete.retention.ms";
constexpr std::string_view DIRTY = "min.cleanable.dirty.ratio";
constexpr std::string_view RETENTION_BYTES = "retention.bytes";
constexpr std::string_view LAG_MIN = "min.compaction.lag.ms";
constexpr std::string_view LAG_MAX = "max.compaction.lag.ms";
constexpr int64_t DELETED_MS = 86'400'000;
constexpr double DIRTY_RATIO = 0.5;

constexpr std::string_view NO_LIMIT = "9223372036854775807";

enum class Kind { number, ratio, choice, flag, list, text };

struct Definition {
    std::string_view name;
    Kind kind = Kind::number;
    std::string_view fallback;
    int64_t least = 0;
    int64_t most = INT64_MAX;
    std::string_view choices = "";  // separated by commas
    bool is_listed = true;          // else it is described only where it is set
};

constexpr Definition choice(std::string_view name, std::string_view fallback, std::string_view choices) {
    return {.name = name, .kind = Kind::choice, .fallback = fallback, .choices = choices};
}

constexpr Definition flag(std::string_view name, std::string_view choices = "true,false") {
    return {.name = name, .kind = Kind::flag, .fallback = "false", .choices = choices};
}

/// Kafka 4's topic settings. Those without an accessor in topic_settings.h tune storage or replication and have no effect.
constexpr Definition DEFINITIONS[] = {
    {.name = CLEANUP, .kind = Kind::list, .fallback = "delete", .choices = "compact,delete"},
    {RETENTION, Kind::number, "", -1},
    {BATCH_BYTES, Kind::number, "", -1},
    {RETENTION_BYTES, Kind::number, "-1", INT64_MIN},
    {DELETED, Kind::number, "86400000", -1},
    {DIRTY, Kind::ratio, "0.5"},
    {LAG_MIN, Kind::number, "0"},
    {LAG_MAX, Kind::number, NO_LIMIT, 1},
    choice("message.timestamp.type", "CreateTime", "CreateTime,LogAppendTime"),
    {"message.timestamp.after.max.ms", Kind::number, NO_LIMIT},
    {"message.timestamp.before.max.ms", Kind::number, NO_LIMIT},
    choice("compression.type", "producer", "uncompressed,zstd,lz4,snappy,gzip,producer"),
    {"compression.gzip.level", Kind::number, "-1", -1, 9},
    {"compression.lz4.level", Kind::number, "9", 1, 17},
    {"compression.zstd.level", Kind::number, "3", -131'072, 22},
    {"file.delete.delay.ms", Kind::number, "60000"},
    {"flush.messages", Kind::number, NO_LIMIT, 1},
    {"flush.ms", Kind::number, NO_LIMIT},
    {"follower.replication.throttled.replicas", Kind::list, ""},
    {"leader.replication.throttled.replicas", Kind::list, ""},
    {"index.interval.bytes", Kind::number, "4096", 0, INT32_MAX},
    {"local.retention.bytes", Kind::number, "-2", -2},
    {"local.retention.ms", Kind::number, "-2", -2},
    {"min.insync.replicas", Kind::number, "1", 1, INT32_MAX},
    flag("preallocate"),
    flag("remote.log.copy.disable"),
    flag("remote.log.delete.on.disable"),
    flag("remote.storage.enable", "false"),
    {"segment.bytes", Kind::number, "1073741824", 14, INT32_MAX},
    {"segment.index.bytes", Kind::number, "10485760", 4, INT32_MAX},
    {"segment.jitter.ms", Kind::number, "0"},
    {"segment.ms", Kind::number, "604800000", 1},
    flag("unclean.leader.election.enable"),
    {.name = "message.timestamp.difference.max.ms", .fallback = NO_LIMIT, .is_listed = false},  // of Kafka 3
    {.name = "belfry.description", .kind = Kind::text, .fallback = "", .is_listed = false},
};

/// The items of a comma-separated list, without surrounding spaces.
std::vector<std::string_view> items_of(std::string_view list) {
    std::vector<std::string_view> out;
    for (size_t at = 0; !list.empty() && at <= list.size();) {
        const std::string_view item = list.substr(at, list.find(',', at) - at);
        at += item.size() + 1;
        out.push_back(trim_blanks(item));
    }
    return out;
}

std::string_view value_of(const TopicInfo& topic, std::string_view name, std::string_view fallback) {
    const auto at = topic.settings.find(name);
    return at == topic.settings.end() ? fallback : std::string_view(at->second);
}

std::string joined(const std::vector<std::string_view>& items) {
    std::string out;
    for (const std::string_view item : items)
        out.append(out.empty() ? "" : ",").append(item);
    return out;
}

Result<std::string> canonical_value(std::string_view name, std::string_view text) {
    const Definition* const known = std::ranges::find(DEFINITIONS, name, &Definition::name);
    if (known == std::end(DEFINITIONS)) return make_error(Code::invalid, "unknown setting {}", name);
    if (known->kind == Kind::text) return std::string(text);
    const std::string value = known->kind == Kind::flag ? lower(trim_blanks(text)) : std::string(trim_blanks(text));
    if (known->kind == Kind::ratio) {
        const auto ratio = parse_double(value);
        if (ratio && *ratio >= 0 && *ratio <= 1) return value;
        return make_error(Code::invalid, "{} must be from 0 to 1, not {}", name, value);
    }
    if (known->kind == Kind::number) {
        const auto number = parse_int(value);
        if (number && *number >= known->least && *number <= known->most) return value;
        return make_error(Code::invalid, "{} must be an integer from {} to {}, not {}", name, known->least, known->most,
                          value);
    }
    const std::vector<std::string_view> choices = items_of(known->choices);
    const auto items = known->kind == Kind::list ? items_of(value) : std::vector<std::string_view>{value};
    for (const std::string_view item : items)
        if (!choices.empty() && std::ranges::find(choices, item) == choices.end())
            return make_error(Code::invalid, "{} must be one of {}, not {}", name, known->choices, value);
    return joined(items);
}

SettingType type_of(const Definition& setting) {
    using enum SettingType;
    switch (setting.kind) {
        case Kind::number: return setting.most <= INT32_MAX || setting.name == BATCH_BYTES ? int32 : int64;
        case Kind::ratio: return float64;
        case Kind::flag: return boolean;
        case Kind::list: return list;
        default: return string;
    }
}

}  // namespace

bool is_topic_name(std::string_view name) {
    return !name.empty() && name.size() <= NAME_BYTES_MAX && name != "." && name != ".." &&
           std::all_of(name.begin(), name.end(), [](char c) {
               return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
                      c == '_' || c == '-';
           });
}

Status normalize_settings(TopicInfo& topic) {
    for (auto& [name, value] : topic.settings)
        value = TRY(canonical_value(name, value));
    if (compaction_lag_ms_min(topic) <= compaction_lag_ms_max(topic)) return {};
    return make_error(Code::invalid, "{} must not exceed {}", LAG_MIN, LAG_MAX);
}

Status change_list(TopicInfo& topic, const std::string& name, std::string_view value, ListChange change) {
    const Definition* const known = std::ranges::find(DEFINITIONS, name, &Definition::name);
    if (known == std::end(DEFINITIONS) || known->kind != Kind::list)
        return make_error(Code::invalid, "{} is not a list", name);
    std::vector<std::string_view> items = items_of(value_of(topic, name, known->fallback));
    for (const std::string_view item : items_of(value)) {
        if (change == ListChange::subtract)
            std::erase(items, item);
        else if (std::ranges::find(items, item) == items.end())
            items.push_back(item);
    }
    topic.settings.insert_or_assign(name, joined(items));
    return {};
}

bool deletes_old_records(const TopicInfo& topic) {
    return value_of(topic, CLEANUP, "delete").find("delete") != std::string_view::npos;
}

TimestampRules timestamp_rules(const TopicInfo& topic) {
    const std::string_view both = value_of(topic, "message.timestamp.difference.max.ms", NO_LIMIT);
    const auto limit_ms = [&](std::string_view name) {
        const int64_t out = parse_int(value_of(topic, name, both)).value_or(-1);
        return out < 0 ? INT64_MAX : out;
    };
    return {.uses_append_time = value_of(topic, "message.timestamp.type", "") == "LogAppendTime",
            .before_ms_max = limit_ms("message.timestamp.before.max.ms"),
            .after_ms_max = limit_ms("message.timestamp.after.max.ms")};
}

std::vector<TopicSetting> settings_of(const TopicInfo& topic, const KafkaConfig& config) {
    std::vector<TopicSetting> out;
    for (const Definition& known : DEFINITIONS) {
        const auto own = topic.settings.find(known.name);
        const bool is_default = own == topic.settings.end();
        if (is_default && !known.is_listed) continue;
        std::string value = is_default ? std::string(known.fallback) : own->second;
        if (is_default && known.name == RETENTION) value = std::to_string(config.retention_ms);
        if (is_default && known.name == BATCH_BYTES) value = std::to_string(config.record_bytes_max);
        out.push_back({std::string(known.name), std::move(value), is_default, type_of(known)});
    }
    for (const auto& [name, value] : topic.settings)  // accepted by an earlier release
        if (std::ranges::find(DEFINITIONS, name, &Definition::name) == std::end(DEFINITIONS))
            out.push_back({name, value, false});
    return out;
}

// What is compacted stays in the log until that is done (kafka/compactor).
int64_t keep_ms(const TopicInfo& topic, const KafkaConfig& config) {
    return topic.is_compacted() ? INT64_MAX : keep_compacted_ms(topic, config);
}

bool is_protected(const TopicInfo& topic) {
    return topic.is_compacted() || !deletes_old_records(topic) || topic.settings.contains(RETENTION);
}

int64_t keep_compacted_ms(const TopicInfo& topic, const KafkaConfig& config) {
    if (!deletes_old_records(topic)) return INT64_MAX;
    const int64_t out = parse_int(value_of(topic, RETENTION, "")).value_or(config.retention_ms);
    return out < 0 ? INT64_MAX : out;
}

uint64_t keep_bytes(const TopicInfo& topic) {
    if (!deletes_old_records(topic)) return UINT64_MAX;
    const int64_t out = parse_int(value_of(topic, RETENTION_BYTES, "")).value_or(-1);
    return out < 0 ? UINT64_MAX : static_cast<uint64_t>(out);
}

int64_t compaction_lag_ms_min(const TopicInfo& topic) {
    return std::max<int64_t>(0, parse_int(value_of(topic, LAG_MIN, "")).value_or(0));
}

int64_t compaction_lag_ms_max(const TopicInfo& topic) {
    return std::max<int64_t>(1, parse_int(value_of(topic, LAG_MAX, "")).value_or(INT64_MAX));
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
