#pragma once

#include "base/clock.h"
#include "kafka/errors.h"
#include "kafka/state.h"

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::kafka {

/// Who of a group reads what: members join, one of them divides the partitions, and that holds until somebody comes or goes.
/// `join` and `sync` wait for the others. Any thread.
class Groups {
  public:
    /// Returns what `save_rosters` has last saved for a group, or nothing.
    using LoadRoster = std::function<std::string(const GroupKey&)>;
    explicit Groups(Clock& clock, LoadRoster load_roster = {}) : clock_(clock), load_roster_(std::move(load_roster)) {}

    using Protocol = std::pair<std::string, std::string>;  // name, and what the member says for it
    struct JoinRequest {
        GroupKey group;
        std::string member;  // "": new
        std::optional<std::string> instance;
        std::string client_id;
        std::string client_host;
        std::string protocol_type;
        std::vector<Protocol> protocols;  // the best first
        int64_t session_ms = 0;
        int64_t rebalance_ms = 0;
        bool needs_member_id = false;  // a new one is told its id first, so that it does not come twice
    };
    struct MemberInfo {
        std::string id;
        std::optional<std::string> instance;
        std::string client_id;
        std::string client_host;
        std::string metadata;  // for the protocol that was chosen
        std::string assignment;
    };
    struct Joined {
        Fault fault = Fault::none;
        int32_t generation = -1;
        std::string protocol;
        std::string leader;
        std::string member;
        std::vector<MemberInfo> members;  // for the leader alone
    };
    [[nodiscard]] Joined join(const JoinRequest& request);

    struct Member {
        GroupKey group;
        std::string id;
        std::optional<std::string> instance;
        int32_t generation = -1;
    };
    struct Synced {
        Fault fault = Fault::none;
        std::string assignment;
    };
    [[nodiscard]] Synced sync(const Member& member, const std::map<std::string, std::string>& assignments);
    [[nodiscard]] Fault heartbeat(const Member& member);
    [[nodiscard]] Fault leave(const Member& member);
    /// May it save offsets? Programs without a group's membership may while the group has no members.
    enum class Commit { plain, transactional };
    [[nodiscard]] Fault may_commit(const Member& member, Commit kind = Commit::plain);

    struct GroupInfo {
        std::string name;
        std::string state;  // Kafka's word
        std::string protocol_type;
        std::string protocol;
        std::vector<MemberInfo> members;
    };
    [[nodiscard]] std::vector<GroupInfo> list(std::string_view tenant) const;
    [[nodiscard]] std::optional<GroupInfo> find(const GroupKey& key) const;
    [[nodiscard]] std::set<std::string> tenants() const;
    /// A group keeps its generation and protocol type until this is called while it has no members.
    void forget_if_empty(const GroupKey& key);

    /// In a cluster: groups gather at the node that leads. Its next leader has none, and their members come to it.
    void lead();
    void follow();
    [[nodiscard]] bool leads() const;

    /// Members that were silent for too long are gone. About once a second.
    void tick();
    /// Saves the members of each Kafka Connect group that has changed; an empty text if it has none. One thread.
    [[nodiscard]] Status save_rosters(const std::function<Status(const GroupKey&, const std::string&)>& save);
    /// All who wait are sent away.
    void stop();

  private:
    enum class Stage : uint8_t { empty, joining, syncing, stable };
    struct GroupMember {
        MemberInfo info;
        std::vector<Protocol> protocols;
        int64_t session_ms = 0;
        int64_t rebalance_ms = 0;
        int64_t seen_ms = 0;
        int waiting = 0;  // calls that wait for the others
        bool joined = false;
        bool owes_sync = false;
    };
    struct Group {
        Stage stage = Stage::empty;
        int32_t generation = 0;
        int32_t saved_generation = 0;  // of its roster
        std::string protocol_type;
        std::string protocol;
        std::string leader;
        std::map<std::string, GroupMember> members;
        std::map<std::string, int64_t> expected;  // ids that were given, and until when
        int64_t not_before_ms = 0;                // the first members wait a moment for more
        int64_t join_until_ms = 0;
        int64_t sync_until_ms = 0;
    };
    [[nodiscard]] static std::string_view word_of(Stage stage);
    [[nodiscard]] static GroupInfo info_of(const GroupKey& key, const Group& group);
    /// `GroupMember` of a request, or why there is none.
    [[nodiscard]] Fault find_member(const Member& member, Group*& group, GroupMember*& found);
    [[nodiscard]] std::string new_member_id(std::string_view client_id);
    void begin_joining(Group& group);
    void end_joining(Group& group);
    [[nodiscard]] Joined answer(const Group& group, const GroupMember& member) const;
    /// The first of these that all members know, whatever the one called `but_for` does; "": there is none.
    [[nodiscard]] static std::string choose_protocol(const Group& group,
                                                     const std::vector<Protocol>& protocols,
                                                     std::string_view but_for = "");
    /// The protocol that most members prefer, among those that all of them support.
    [[nodiscard]] static std::string elect_protocol(const Group& group);
    /// The static member with that `group.instance.id`, or null.
    [[nodiscard]] static const GroupMember* find_instance(const Group& group,
                                                          const std::optional<std::string>& instance);
    /// Is `id` a member, and the current owner of `instance` if there is one?
    [[nodiscard]] static Fault check_identity(const Group& group,
                                              const std::string& id,
                                              const std::optional<std::string>& instance);
    void remove(Group& group, const std::string& member);
    [[nodiscard]] static std::string roster_of(const Group& group);
    /// Does nothing if the group is in memory. The caller does not hold the lock.
    void restore_roster(const GroupKey& key);

    Clock& clock_;  // outlives this
    const LoadRoster load_roster_;
    mutable std::mutex mutex_;  // guards what follows
    std::condition_variable changed_;
    std::map<GroupKey, Group> groups_;
    uint64_t next_member_ = 1;
    bool stopping_ = false;
    bool leads_ = true;
};

}  // namespace belfry::kafka
