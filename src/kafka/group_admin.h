#pragma once

// Consumer groups as administrators see them: membership from memory, combined with committed offsets from the log. The
// Kafka protocol, the HTTP API and the metrics share these functions. Any thread.

#include "kafka/broker.h"
#include "kafka/groups.h"
#include "kafka/transactions.h"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::kafka {

/// Nothing when it has neither a membership nor offsets.
[[nodiscard]] std::optional<Groups::GroupInfo> describe_group(const Broker& broker,
                                                              const Groups& groups,
                                                              const GroupKey& key);
/// Sorted by name.
[[nodiscard]] std::vector<Groups::GroupInfo> list_groups(const Broker& broker,
                                                         const Groups& groups,
                                                         std::string_view tenant);
/// `conflict`: it has members. `not_found`: there is no such group.
[[nodiscard]] Status delete_group(Broker& broker, Groups& groups, Transactions& transactions, const GroupKey& key);

/// The default tenant, and those with topics or with groups in memory.
[[nodiscard]] std::set<std::string> tenants_of(const Broker& broker, const Groups& groups);

/// Belfry's own consumers: alarm transitions (no tenant), `kafka.ingest`, and the `kafka.send` of any Belfry that forwards
/// to this one. They commit only when records arrive, and would duplicate records if they lost their offsets.
[[nodiscard]] bool is_own_group(const GroupKey& key);

/// Is that Belfry's own position in a topic that it ingests (`kafka.ingest`)? Changing it needs edit permission.
[[nodiscard]] bool is_ingestion_offset(const KafkaConfig& config, const GroupKey& group, std::string_view topic);

/// How far a group is behind in one partition.
struct PartitionLag {
    TopicPtr topic;
    uint32_t partition = 0;
    SavedOffset committed;
    uint64_t end = 0;  // the last stable offset
    /// Without deleted records. A small lag also excludes transaction markers and aborted records, so that a group
    /// that has read everything has a lag of 0.
    uint64_t lag = 0;
};
/// For each of the group's committed offsets in `topics`, except those in which `kafka.send` stores its source positions.
[[nodiscard]] std::vector<PartitionLag> lag_of(const std::vector<TopicPtr>& topics,
                                               std::string_view group,
                                               const Broker::Offsets& committed);

/// Postpones offset expiry for a group that has a consumer now. Writes at most once an hour, also from a follower.
[[nodiscard]] Status renew_activity(Broker& broker, const GroupKey& key);

/// The storage behind `Groups::LoadRoster` and `Groups::save_rosters`.
[[nodiscard]] std::string load_roster(const Broker& broker, const GroupKey& key);
[[nodiscard]] Status save_roster(Broker& broker, const GroupKey& key, const std::string& roster);

/// Deletes the offsets of groups that have had no members and no commits for `kafka.offsets_retention`. One thread.
class OffsetExpiry {
  public:
    /// Does the group have a consumer that is not a member, such as a WebSocket subscriber?
    using IsInUse = std::function<bool(const GroupKey&)>;
    /// The references outlive it.
    OffsetExpiry(Broker& broker, Groups& groups, Transactions& transactions, IsInUse is_in_use)
        : broker_(broker), groups_(groups), transactions_(transactions), is_in_use_(std::move(is_in_use)) {}

    /// About once a minute. A follower only renews the activity of the groups that are in use on it.
    [[nodiscard]] Status run_once();

  private:
    /// True if it wrote to the log.
    [[nodiscard]] Result<bool> check(const GroupKey& key, const Groups::GroupInfo& group, bool may_expire);
    [[nodiscard]] Status renew_groups_in_use();

    Broker& broker_;
    Groups& groups_;
    Transactions& transactions_;
    const IsInUse is_in_use_;
    std::set<std::string> tenants_;            // all that were seen
    std::optional<int64_t> leading_since_ms_;  // monotonic
};

/// The consumer group of the entries of `kafka.ingest` that are the only readers of their topic.
inline constexpr std::string_view INGESTION_GROUP = "belfry";

/// The consumer group of one entry of `kafka.ingest`. Entries that share a topic each have their own.
[[nodiscard]] std::string ingestion_group(std::span<const TopicIntake> all, const TopicIntake& intake);

}  // namespace belfry::kafka
