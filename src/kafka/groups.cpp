#include "kafka/groups.h"

#include "base/counter.h"
#include "base/log.h"
#include "queue/tenant_share.h"

#include <algorithm>

namespace belfry::kafka {
namespace {

constexpr int64_t SESSION_MS_MIN = 100;
constexpr int64_t SESSION_MS_MAX = 30 * 60'000;
constexpr int64_t GATHER_MS = 200;      // programs that start together share the first division
constexpr size_t EXPECTED_MAX = 1'000;  // members of a group that were told their ids and have not come yet
constexpr size_t CLIENT_BYTES = 100;    // of its name, in the id of a member
constexpr uint64_t MEMBERSHIP_BYTES_MAX = 256 << 20;
constexpr uint64_t MEMBER_BYTES = 4'096;  // also of a group; limits how many entries `has_room` visits
constexpr uint64_t EXPECTED_BYTES = 256;

Counter rejected_members{"belfry_kafka_group_requests_rejected_total",
                         "JoinGroup and SyncGroup requests rejected by the memory limit for consumer group members."};

/// The memory of a member without its assignment. `who` is a `JoinRequest` or a `MemberInfo`.
uint64_t member_bytes(const auto& who, const std::vector<Groups::Protocol>& protocols) {
    uint64_t out = MEMBER_BYTES + who.client_id.size() + (who.instance ? who.instance->size() : 0);
    uint64_t largest = 0;  // the metadata of the chosen protocol is stored twice
    for (const auto& [name, metadata] : protocols) {
        out += sizeof(Groups::Protocol) + name.size() + metadata.size();
        largest = std::max<uint64_t>(largest, metadata.size());
    }
    return out + largest;
}

/// Whether the group `key` may replace `old_bytes` with `new_bytes`. Reports a rejection.
bool has_room(const auto& groups, const GroupKey& key, uint64_t old_bytes, uint64_t new_bytes) {
    if (new_bytes <= old_bytes) return true;
    queue::SharedUse use{.own = new_bytes - old_bytes, .total = new_bytes - old_bytes, .limit = MEMBERSHIP_BYTES_MAX};
    for (const auto& [other, group] : groups) {
        if (group.members.empty() && group.expected.empty()) continue;  // offset expiry removes it
        uint64_t bytes = MEMBER_BYTES + other.group.size() + group.protocol_type.size();
        bytes += group.expected.size() * EXPECTED_BYTES;
        for (const auto& [id, member] : group.members)
            bytes += member_bytes(member.info, member.protocols) + member.info.assignment.size();
        use.total += bytes;
        if (other.tenant == key.tenant) use.own += bytes;
    }
    if (use.total <= use.limit && !use.rejects(key.tenant)) return true;
    rejected_members.add();
    static LogLimiter limiter;
    if (uint64_t suppressed = 0; limiter.allow(&suppressed))
        log_warn("kafka",
                 "rejected a consumer: group members have reached the memory limit or the tenant's share of it",
                 {{"tenant", key.tenant},
                  {"group", key.group.substr(0, CLIENT_BYTES)},
                  {"tenant_bytes", use.own},
                  {"limit_bytes", use.limit},
                  {"suppressed", suppressed}});
    return false;
}

/// A group's description without its members.
Groups::GroupInfo summary_of(const GroupKey& key, const auto& group, std::string_view state) {
    return {.name = key.group,
            .state = std::string(state),
            .protocol_type = group.protocol_type,
            .protocol = group.stage == decltype(group.stage)::stable ? group.protocol : "",
            .members = {}};
}

}  // namespace

std::string_view Groups::word_of(Stage stage) {
    switch (stage) {
        case Stage::empty: return "Empty";
        case Stage::joining: return "PreparingRebalance";
        case Stage::syncing: return "CompletingRebalance";
        case Stage::stable: return "Stable";
    }
    return "";
}

std::string Groups::new_member_id(std::string_view client_id) {
    return fmt::format("{}-{:x}-{}", client_id.substr(0, CLIENT_BYTES), clock_.now_ms(), next_member_++);
}

// ---------------------------------------------------------------- rounds

void Groups::begin_joining(Group& group) {
    const int64_t now_ms = clock_.monotonic_ms();
    if (group.stage != Stage::joining) {
        group.not_before_ms = group.stage == Stage::empty ? now_ms + GATHER_MS : now_ms;
        group.join_until_ms = now_ms;
        for (auto& [id, member] : group.members) {
            member.joined = false;
            group.join_until_ms = std::max(group.join_until_ms, now_ms + member.rebalance_ms);
        }
        group.stage = Stage::joining;
    }
    changed_.notify_all();
}

std::string Groups::choose_protocol(const Group& group,
                                    const std::vector<Protocol>& protocols,
                                    std::string_view but_for) {
    const auto knows = [](const GroupMember& member, const std::string& name) {
        return std::ranges::find(member.protocols, name, &Protocol::first) != member.protocols.end();
    };
    for (const Protocol& wanted : protocols)
        if (std::ranges::all_of(group.members, [&](const auto& one) {
                return one.first == but_for || knows(one.second, wanted.first);
            }))
            return wanted.first;
    return "";
}

std::string Groups::elect_protocol(const Group& group) {
    std::map<std::string, size_t> votes;
    std::string out;
    for (const auto& [id, member] : group.members) {
        const std::string preferred = choose_protocol(group, member.protocols);
        const size_t count = ++votes[preferred];
        if (count > votes[out]) out = preferred;
    }
    return out;
}

const Groups::GroupMember* Groups::find_instance(const Group& group, const std::optional<std::string>& instance) {
    if (!instance) return nullptr;
    for (const auto& [id, member] : group.members)
        if (member.info.instance == instance) return &member;
    return nullptr;
}

Fault Groups::check_identity(const Group& group, const std::string& id, const std::optional<std::string>& instance) {
    if (!instance) return group.members.contains(id) ? Fault::none : Fault::unknown_member;
    const GroupMember* const owner = find_instance(group, instance);
    if (owner == nullptr) return Fault::unknown_member;
    return owner->info.id == id ? Fault::none : Fault::fenced_instance_id;
}

// Members that did not come back are gone; those with a name of their own have until the end of their session.
void Groups::end_joining(Group& group) {
    std::erase_if(group.members, [](const auto& one) { return !one.second.joined && !one.second.info.instance; });
    ++group.generation;
    group.stage = group.members.empty() ? Stage::empty : Stage::syncing;
    if (!group.members.empty()) {
        group.protocol = elect_protocol(group);
        const auto leader = group.members.find(group.leader);
        if (leader == group.members.end() || !leader->second.joined) {
            const auto first = std::find_if(group.members.begin(), group.members.end(),
                                            [](const auto& one) { return one.second.joined; });
            group.leader = first == group.members.end() ? group.members.begin()->first : first->first;
        }
    }
    group.sync_until_ms = 0;
    for (auto& [id, member] : group.members) {
        member.seen_ms = clock_.monotonic_ms();
        member.owes_sync = member.joined;
        group.sync_until_ms =
            std::max(group.sync_until_ms, member.seen_ms + std::max(member.rebalance_ms, member.session_ms));
        for (const Protocol& protocol : member.protocols)
            if (protocol.first == group.protocol) member.info.metadata = protocol.second;
    }
    changed_.notify_all();
}

Groups::Joined Groups::answer(const Group& group, const GroupMember& member) const {
    Joined out{.generation = group.generation,
               .protocol = group.protocol,
               .leader = group.leader,
               .member = member.info.id,
               .members = {}};
    if (group.leader == member.info.id)
        for (const auto& [id, one] : group.members)
            out.members.push_back(one.info);
    return out;
}

Groups::Joined Groups::join(const JoinRequest& request) {
    const auto refuse = [&](Fault fault) { return Joined{.fault = fault, .member = request.member, .members = {}}; };
    if (request.group.group.empty()) return refuse(Fault::invalid_group_id);
    if (request.session_ms < SESSION_MS_MIN || request.session_ms > SESSION_MS_MAX)
        return refuse(Fault::invalid_session_timeout);
    restore_roster(request.group);
    std::unique_lock lock(mutex_);
    if (stopping_) return refuse(Fault::coordinator_not_available);
    if (!leads_) return refuse(Fault::not_coordinator);
    if (!request.member.empty() && !groups_.contains(request.group)) return refuse(Fault::unknown_member);
    Group& group = groups_[request.group];
    const GroupMember* const same_instance = find_instance(group, request.instance);
    const bool is_restart = same_instance != nullptr && request.member.empty();  // of a static member
    const bool fits =
        !choose_protocol(group, request.protocols, is_restart ? same_instance->info.id : request.member).empty();
    if (!fits || request.protocol_type.empty() ||
        (!group.members.empty() && group.protocol_type != request.protocol_type))
        return refuse(Fault::inconsistent_group_protocol);
    const auto known = group.members.find(is_restart ? same_instance->info.id : request.member);
    const uint64_t old_bytes =
        known == group.members.end() ? 0 : member_bytes(known->second.info, known->second.protocols);
    if (!has_room(groups_, request.group, old_bytes, member_bytes(request, request.protocols)))
        return refuse(Fault::coordinator_not_available);

    std::string id = request.member;
    if (is_restart) {
        id = new_member_id(request.client_id);
        auto node = group.members.extract(same_instance->info.id);
        if (group.leader == node.key()) group.leader = id;
        node.key() = id;
        node.mapped().info.id = id;
        node.mapped().waiting = 0;
        group.members.insert(std::move(node));
        changed_.notify_all();  // the previous instance may be waiting
    } else if (id.empty()) {
        id = new_member_id(request.client_id);
        if (request.needs_member_id && !request.instance) {
            if (group.expected.size() >= EXPECTED_MAX)
                group.expected.erase(
                    std::ranges::min_element(group.expected, {}, [](const auto& one) { return one.second; }));
            group.expected[id] = clock_.monotonic_ms() + request.session_ms;
            return {.fault = Fault::member_id_required, .member = id, .members = {}};
        }
    } else if (request.instance || group.expected.erase(id) == 0) {
        if (const Fault fault = check_identity(group, id, request.instance); fault != Fault::none) return refuse(fault);
    }
    const bool is_known = group.members.contains(id);
    GroupMember& member = group.members[id];
    const bool is_same = is_known && member.protocols == request.protocols;
    member.info.id = id;
    member.info.instance = request.instance;
    member.info.client_id = request.client_id;
    member.info.client_host = request.client_host;
    member.protocols = std::vector(request.protocols);  // a copy assignment would keep the old buffers
    member.session_ms = request.session_ms;
    member.rebalance_ms = request.rebalance_ms;
    member.seen_ms = clock_.monotonic_ms();
    group.protocol_type = request.protocol_type;
    const auto current = std::ranges::find(member.protocols, group.protocol, &Protocol::first);
    member.info.metadata = (current == member.protocols.end() ? member.protocols.front() : *current).second;
    member.info.metadata.shrink_to_fit();
    // A restarted static member keeps its assignment, unless the leader is computing one for its previous ID. The leader
    // of a stable group rejoins to have partitions reassigned. Other members that repeat their request lost a response.
    const bool keeps_generation =
        is_restart ? group.stage == Stage::stable && elect_protocol(group) == group.protocol
                   : is_same && (group.stage == Stage::syncing || (group.stage == Stage::stable && group.leader != id));
    if (keeps_generation) return answer(group, member);

    begin_joining(group);
    member.joined = true;
    ++member.waiting;
    const int32_t before = group.generation;
    while (!stopping_) {
        const auto at = groups_.find(request.group);
        if (!leads_) return refuse(Fault::not_coordinator);
        if (at == groups_.end()) return refuse(Fault::unknown_member);
        Group& now = at->second;
        if (const Fault fault = check_identity(now, id, request.instance); fault != Fault::none) return refuse(fault);
        if (now.generation > before) {
            GroupMember& me = now.members[id];
            --me.waiting;
            return answer(now, me);
        }
        const int64_t now_ms = clock_.monotonic_ms();
        const bool all =
            std::all_of(now.members.begin(), now.members.end(), [](const auto& one) { return one.second.joined; });
        const int64_t due_ms = all ? now.not_before_ms : now.join_until_ms;
        if (now_ms >= due_ms)
            end_joining(now);
        else
            changed_.wait_for(lock, std::chrono::milliseconds(due_ms - now_ms));
    }
    return refuse(Fault::coordinator_not_available);
}

// ---------------------------------------------------------------- members

Fault Groups::find_member(const Member& member, Group*& group, GroupMember*& found) {
    const auto at = groups_.find(member.group);
    if (stopping_) return Fault::coordinator_not_available;
    if (!leads_) return Fault::not_coordinator;
    if (member.group.group.empty()) return Fault::invalid_group_id;
    if (at == groups_.end()) return Fault::unknown_member;
    group = &at->second;
    if (const Fault fault = check_identity(*group, member.id, member.instance); fault != Fault::none) return fault;
    found = &group->members.at(member.id);
    found->seen_ms = clock_.monotonic_ms();
    return member.generation == group->generation ? Fault::none : Fault::illegal_generation;
}

Groups::Synced Groups::sync(const Member& member, const std::map<std::string, std::string>& assignments) {
    restore_roster(member.group);
    std::unique_lock lock(mutex_);
    Group* group = nullptr;
    GroupMember* me = nullptr;
    Fault fault = find_member(member, group, me);
    if (fault != Fault::none) return {fault, ""};
    if (group->stage == Stage::syncing && group->leader == member.id) {
        uint64_t old_bytes = 0;
        uint64_t new_bytes = 0;
        for (const auto& [id, one] : group->members)
            old_bytes += one.info.assignment.size();
        for (const auto& [id, assignment] : assignments)
            new_bytes += assignment.size();
        if (!has_room(groups_, member.group, old_bytes, new_bytes)) return {Fault::coordinator_not_available, ""};
        for (auto& [id, one] : group->members) {
            const auto own = assignments.find(id);
            one.info.assignment = own == assignments.end() ? "" : own->second;
            one.info.assignment.shrink_to_fit();
        }
        group->stage = Stage::stable;
        changed_.notify_all();
    }
    me->owes_sync = false;
    const int64_t until_ms = clock_.monotonic_ms() + me->rebalance_ms;
    while (group->stage == Stage::syncing && clock_.monotonic_ms() < until_ms) {
        ++me->waiting;
        changed_.wait_for(lock, std::chrono::milliseconds(until_ms - clock_.monotonic_ms()));
        me = nullptr;  // it may have left
        fault = find_member(member, group, me);
        if (me != nullptr) --me->waiting;
        if (fault != Fault::none)
            return {fault == Fault::illegal_generation ? Fault::rebalance_in_progress : fault, ""};
    }
    if (group->stage != Stage::stable) return {Fault::rebalance_in_progress, ""};
    return {Fault::none, me->info.assignment};
}

Fault Groups::heartbeat(const Member& member) {
    restore_roster(member.group);
    const std::lock_guard lock(mutex_);
    Group* group = nullptr;
    GroupMember* me = nullptr;
    const Fault fault = find_member(member, group, me);
    if (fault != Fault::none) return fault;
    return group->stage == Stage::joining ? Fault::rebalance_in_progress : Fault::none;
}

void Groups::remove(Group& group, const std::string& member) {
    group.members.erase(member);
    if (group.members.empty()) {
        group.stage = Stage::empty;
        ++group.generation;
        changed_.notify_all();
    } else {
        begin_joining(group);
    }
}

Fault Groups::leave(const Member& member) {
    restore_roster(member.group);
    const std::lock_guard lock(mutex_);
    if (!leads_) return Fault::not_coordinator;
    const auto at = groups_.find(member.group);
    if (at == groups_.end()) return Fault::unknown_member;
    const GroupMember* const named = member.id.empty() ? find_instance(at->second, member.instance) : nullptr;
    const std::string id = named == nullptr ? member.id : named->info.id;
    if (at->second.expected.erase(id) > 0) return Fault::none;
    if (const Fault fault = check_identity(at->second, id, member.instance); fault != Fault::none) return fault;
    remove(at->second, id);
    return Fault::none;
}

Fault Groups::may_commit(const Member& member, Commit kind) {
    const std::lock_guard lock(mutex_);
    if (member.group.group.empty()) return Fault::invalid_group_id;
    if (!leads_) return Fault::not_coordinator;
    const auto at = groups_.find(member.group);
    const bool is_empty = at == groups_.end() || at->second.members.empty();
    if (member.generation < 0 && is_empty) return Fault::none;
    Group* group = nullptr;
    GroupMember* me = nullptr;
    const Fault fault = find_member(member, group, me);
    if (fault != Fault::none) return fault;
    // Transactional producers treat REBALANCE_IN_PROGRESS as fatal, and the generation already fences them.
    return group->stage == Stage::syncing && kind == Commit::plain ? Fault::rebalance_in_progress : Fault::none;
}

// ---------------------------------------------------------------- looking at them

Groups::GroupInfo Groups::info_of(const GroupKey& key, const Group& group) {
    GroupInfo out = summary_of(key, group, word_of(group.stage));
    for (const auto& [id, member] : group.members)
        out.members.push_back(member.info);
    return out;
}

// Omits subscriptions and assignments: the metrics list all groups every few seconds, and would copy them each time.
std::vector<Groups::GroupInfo> Groups::list(std::string_view tenant) const {
    std::vector<GroupInfo> out;
    const std::lock_guard lock(mutex_);
    for (auto at = groups_.lower_bound({std::string(tenant), ""}); at != groups_.end() && at->first.tenant == tenant;
         ++at) {
        const Group& group = at->second;
        GroupInfo& info = out.emplace_back(summary_of(at->first, group, word_of(group.stage)));
        for (const auto& [id, member] : group.members)
            info.members.push_back({id, member.info.instance, member.info.client_id, member.info.client_host, "", ""});
    }
    return out;
}

std::optional<Groups::GroupInfo> Groups::find(const GroupKey& key) const {
    const std::lock_guard lock(mutex_);
    const auto at = groups_.find(key);
    return at == groups_.end() ? std::nullopt : std::optional(info_of(key, at->second));
}

std::set<std::string> Groups::tenants() const {
    std::set<std::string> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [key, group] : groups_)
        out.insert(key.tenant);
    return out;
}

void Groups::forget_if_empty(const GroupKey& key) {
    const std::lock_guard lock(mutex_);
    const auto at = groups_.find(key);
    if (at != groups_.end() && at->second.members.empty() && at->second.expected.empty()) groups_.erase(at);
}

void Groups::lead() {
    const std::lock_guard lock(mutex_);
    leads_ = true;
}

void Groups::follow() {
    const std::lock_guard lock(mutex_);
    leads_ = false;
    groups_.clear();
    changed_.notify_all();
}

bool Groups::leads() const {
    const std::lock_guard lock(mutex_);
    return leads_;
}

void Groups::tick() {
    const int64_t now_ms = clock_.monotonic_ms();
    const std::lock_guard lock(mutex_);
    for (auto at = groups_.begin(); at != groups_.end();) {
        Group& group = at->second;
        std::erase_if(group.expected, [&](const auto& one) { return one.second < now_ms; });
        std::vector<std::string> silent;
        // Heartbeats do not extend the deadline for SyncGroup: the group, or the member's partitions, would stall forever.
        const bool is_sync_overdue = group.stage != Stage::joining && now_ms > group.sync_until_ms;
        for (const auto& [id, member] : group.members) {
            const bool has_timed_out =
                now_ms - member.seen_ms > member.session_ms || (is_sync_overdue && member.owes_sync);
            if (member.waiting == 0 && has_timed_out) silent.push_back(id);
        }
        for (const std::string& id : silent)
            remove(group, id);
        const bool is_gone = group.members.empty() && group.expected.empty() && group.generation == 0;
        at = is_gone ? groups_.erase(at) : std::next(at);
    }
}

void Groups::stop() {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    changed_.notify_all();
}

}  // namespace belfry::kafka
