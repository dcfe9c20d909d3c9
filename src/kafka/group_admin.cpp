#include "kafka/group_admin.h"

#include "base/log.h"
#include "kafka/stats.h"
#include "model/labels.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view INGESTION_PREFIX = "belfry-ingest-";
constexpr std::string_view FORWARDING_PREFIX = "belfry-";

// Consumers' membership is not durable, so a group's activity is stored as its offset in topic 0, which never exists. The time is
// when it last had a consumer, and the metadata is its protocol type.
constexpr PartitionKey ACTIVITY{0, 0};
constexpr PartitionKey ROSTER{0, 1};             // its metadata lists the members of a Connect group
constexpr int64_t ACTIVITY_STEP_MS = 3'600'000;  // it is rewritten this often, and expiry allows for that
constexpr int64_t REJOIN_MS = 3'600'000;         // after a restart or failover, nothing expires for this long
constexpr size_t WRITES_PER_RUN_MAX = 500;       // each waits for a sync; the rest follows in the next run

std::optional<Groups::GroupInfo> from_offsets(const std::string& name, const Broker::Offsets& offsets) {
    if (offsets.empty()) return std::nullopt;
    const auto activity = offsets.find(ACTIVITY);
    return Groups::GroupInfo{.name = name,
                             .state = "Empty",
                             .protocol_type = activity == offsets.end() ? "" : activity->second.metadata,
                             .members = {}};
}

/// Another Belfry's `kafka.send` commits its source positions, such as "12,0,7,", as the metadata of an offset in the
/// destination's first partition. That offset is not a position in the destination.
bool holds_source_positions(std::string_view group, PartitionKey partition, const SavedOffset& committed) {
    return group.starts_with(FORWARDING_PREFIX) && partition.number == 0 && !committed.metadata.empty() &&
           committed.metadata.find_first_not_of("0123456789,+") == std::string::npos;
}

uint64_t count_lag(const Topic& topic, const Partition& partition, uint64_t committed, uint64_t end) {
    const uint64_t from = std::min(end, std::max(committed, partition.begin()));
    // reading a built-in topic renders its records
    if (from == end || end - from > RecentRecords::OFFSETS_MAX || topic.is_own) return end - from;
    const Result<uint64_t> count = partition.recent_records().count(partition, from, end);
    return count.ok() ? *count : end - from;
}

}  // namespace

std::optional<Groups::GroupInfo> describe_group(const Broker& broker, const Groups& groups, const GroupKey& key) {
    if (auto found = groups.find(key)) return found;
    return from_offsets(key.group, broker.offsets_of(key));
}

std::vector<Groups::GroupInfo> list_groups(const Broker& broker, const Groups& groups, std::string_view tenant) {
    std::vector<Groups::GroupInfo> out = groups.list(tenant);
    const auto in_memory = static_cast<std::ptrdiff_t>(out.size());
    for (const std::string& name : broker.groups_with_offsets(tenant)) {
        if (std::ranges::binary_search(out.begin(), out.begin() + in_memory, name, {}, &Groups::GroupInfo::name))
            continue;
        if (auto group = from_offsets(name, broker.offsets_of({std::string(tenant), name})))
            out.push_back(*std::move(group));
    }
    std::ranges::inplace_merge(out, out.begin() + in_memory, {}, &Groups::GroupInfo::name);
    return out;
}

Status delete_group(Broker& broker, Groups& groups, Transactions& transactions, const GroupKey& key) {
    const std::optional<Groups::GroupInfo> group = describe_group(broker, groups, key);
    if (!group) return make_error(Code::not_found, "consumer group {} not found", key.group);
    if (!group->members.empty())
        return make_error(Code::conflict, "consumer group {} has {} active members; stop them first", key.group,
                          group->members.size());
    TRY(transactions.drop_offsets(key, [](PartitionKey) { return true; }));
    TRY(broker.forget_group(key));
    groups.forget_if_empty(key);
    return {};
}

std::set<std::string> tenants_of(const Broker& broker, const Groups& groups) {
    std::set<std::string> out = groups.tenants();
    out.emplace(model::DEFAULT_TENANT);
    for (const TopicPtr& topic : broker.all_topics())
        out.insert(topic->info.tenant);
    return out;
}

bool is_own_group(const GroupKey& key) {
    return key.tenant.empty() || key.group == INGESTION_GROUP || key.group.starts_with(INGESTION_PREFIX) ||
           key.group.starts_with(FORWARDING_PREFIX);
}

std::string ingestion_group(std::span<const TopicIntake> all, const TopicIntake& intake) {
    const auto readers = std::ranges::count_if(all, [&](const TopicIntake& other) {
        return other.topic == intake.topic && other.external.brokers == intake.external.brokers &&
               (other.tenant == intake.tenant || !intake.external.brokers.empty());
    });
    return readers <= 1 ? std::string(INGESTION_GROUP)
                        : fmt::format("{}{}-{}", INGESTION_PREFIX, intake.tenant, intake.as);
}

bool is_ingestion_offset(const KafkaConfig& config, const GroupKey& group, std::string_view topic) {
    return std::ranges::any_of(config.ingest, [&](const TopicIntake& intake) {
        return intake.external.brokers.empty() && intake.tenant == group.tenant && intake.topic == topic &&
               group.group == ingestion_group(config.ingest, intake);
    });
}

std::vector<PartitionLag> lag_of(const std::vector<TopicPtr>& topics,
                                 std::string_view group,
                                 const Broker::Offsets& committed) {
    std::vector<PartitionLag> out;
    for (const TopicPtr& topic : topics)
        for (auto at = committed.lower_bound({topic->info.id, 0});
             at != committed.end() && at->first.topic == topic->info.id && at->first.number < topic->partitions.size();
             ++at) {
            if (holds_source_positions(group, at->first, at->second)) continue;
            const Partition& partition = *topic->partitions[at->first.number];
            const uint64_t end = partition.stable_end();
            out.push_back({.topic = topic,
                           .partition = at->first.number,
                           .committed = at->second,
                           .end = end,
                           .lag = count_lag(*topic, partition, static_cast<uint64_t>(at->second.offset), end)});
        }
    return out;
}

Status renew_activity(Broker& broker, const GroupKey& key) {
    const Broker::Offsets offsets = broker.offsets_of(key);
    const auto activity = offsets.find(ACTIVITY);
    const int64_t now_ms = broker.clock().now_ms();
    // Without a record, the retention has not started: OffsetExpiry writes the first one.
    if (activity == offsets.end()) return {};
    // The record has the leader's time. A follower whose clock is behind cannot tell its age.
    const int64_t age_ms = now_ms - activity->second.time_ms;
    if ((broker.leads() ? age_ms : std::abs(age_ms)) < ACTIVITY_STEP_MS) return {};
    return broker.save_offsets(key,
                               {{ACTIVITY, {.offset = 0, .metadata = activity->second.metadata, .time_ms = now_ms}}});
}

std::string load_roster(const Broker& broker, const GroupKey& key) {
    const Broker::Offsets offsets = broker.offsets_of(key);
    const auto roster = offsets.find(ROSTER);
    return roster == offsets.end() ? "" : roster->second.metadata;
}

Status save_roster(Broker& broker, const GroupKey& key, const std::string& roster) {
    if (roster.empty()) return broker.save_offsets(key, {{ROSTER, SavedOffset()}});
    return broker.save_offsets(key, {{ROSTER, {.offset = 0, .metadata = roster, .time_ms = broker.clock().now_ms()}}});
}

Status OffsetExpiry::renew_groups_in_use() {
    for (const std::string& tenant : tenants_)
        for (const std::string& name : broker_.groups_with_offsets(tenant))
            if (const GroupKey key{tenant, name}; is_in_use_(key)) TRY(renew_activity(broker_, key));
    return {};
}

Result<bool> OffsetExpiry::check(const GroupKey& key, const Groups::GroupInfo& group, bool may_expire) {
    const Broker::Offsets offsets = broker_.offsets_of(key);
    if (offsets.empty()) {
        groups_.forget_if_empty(key);
        return false;
    }
    if (is_own_group(key)) return false;
    const int64_t now_ms = broker_.clock().now_ms();
    const auto activity = offsets.find(ACTIVITY);
    int64_t used_ms = activity == offsets.end() ? 0 : activity->second.time_ms + ACTIVITY_STEP_MS;
    for (const auto& [partition, committed] : offsets)
        used_ms = std::max(used_ms, committed.time_ms);
    const bool is_active = !group.members.empty() || is_in_use_(key) || !transactions_.undecided(key).empty();
    // An idle group without an activity record may predate offset expiry, so its retention starts when one is written.
    const bool is_recorded = activity == offsets.end()
                                 ? !is_active && group.protocol_type.empty() && now_ms - used_ms < ACTIVITY_STEP_MS
                                 : activity->second.metadata == group.protocol_type &&
                                       (!is_active || now_ms - activity->second.time_ms < ACTIVITY_STEP_MS);
    if (!is_recorded) {
        const Status saved =
            broker_.save_offsets(key, {{ACTIVITY, {.offset = 0, .metadata = group.protocol_type, .time_ms = now_ms}}});
        if (saved.ok()) return true;
        // At the state size limit there is no room for the record. A full retention period as the leader replaces it.
        const int64_t led_ms = broker_.clock().monotonic_ms() - leading_since_ms_.value_or(0);
        if (saved.error().code != Code::exhausted || led_ms <= broker_.config().offsets_retention_ms)
            return saved.error();
    }
    if (is_active || !may_expire) return false;
    if (broker_.clock().settled_ms() - used_ms <= broker_.config().offsets_retention_ms) return false;
    const Status deleted = delete_group(broker_, groups_, transactions_, key);
    if (!deleted.ok() && deleted.error().code == Code::conflict) return false;  // a member has just joined
    TRY(Status(deleted));
    expired_groups.add();
    log_info("kafka", "the offsets of an inactive consumer group expired",
             {{"tenant", key.tenant}, {"group", key.group}});
    return true;
}

Status OffsetExpiry::run_once() {
    tenants_.merge(tenants_of(broker_, groups_));
    if (!broker_.leads() || !groups_.leads()) {
        leading_since_ms_.reset();
        return renew_groups_in_use();  // the leader cannot see this node's subscribers
    }
    const int64_t now_ms = broker_.clock().monotonic_ms();
    const int64_t since_ms = leading_since_ms_.value_or(now_ms);
    leading_since_ms_ = since_ms;
    size_t writes = 0;
    Status out;
    for (const std::string& tenant : tenants_)
        for (const Groups::GroupInfo& group : list_groups(broker_, groups_, tenant)) {
            // At the state size limit no activity can be recorded, and expiry has to continue to free space.
            const Result<bool> wrote = check({tenant, group.name}, group, now_ms - since_ms >= REJOIN_MS);
            if (!wrote.ok())
                out = wrote.error();
            else if (*wrote && ++writes >= WRITES_PER_RUN_MAX)
                return out;
        }
    return out;
}

}  // namespace belfry::kafka
