// The members of Kafka Connect's groups across a restart or failover. Connect takes a worker with a new member ID for one that
// has left, and suspends its tasks for five minutes.
#include "base/json.h"
#include "kafka/groups.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view WORKER_PROTOCOL = "connect";

}  // namespace

std::string Groups::roster_of(const Group& group) {
    if (group.members.empty()) return {};
    JsonWriter json;
    json.begin_object()
        .field("generation", group.generation)
        .field("leader", group.leader)
        .key("members")
        .begin_array();
    for (const auto& [id, member] : group.members) {
        json.begin_object()
            .field("id", id)
            .field("client_id", member.info.client_id)
            .field("host", member.info.client_host);
        json.field("session_ms", member.session_ms)
            .field("rebalance_ms", member.rebalance_ms)
            .key("protocols")
            .begin_array();
        for (const Protocol& protocol : member.protocols)
            json.string(protocol.first);
        json.end_array().end_object();
    }
    return json.end_array().end_object().take();
}

void Groups::restore_roster(const GroupKey& key) {
    const auto is_missing = [&] { return leads_ && !groups_.contains(key); };
    std::unique_lock lock(mutex_);
    if (!load_roster_ || !is_missing()) return;
    lock.unlock();
    const Result<JsonView> roster = JsonView::parse(load_roster_(key));
    lock.lock();
    if (!roster.ok() || !is_missing()) return;
    Group& group = groups_[key];
    group.generation = group.saved_generation = static_cast<int32_t>(roster->int_or("generation", 0));
    group.protocol_type = WORKER_PROTOCOL;
    group.leader = roster->string_or("leader", "");
    const JsonView members = roster->get("members");
    for (size_t i = 0; i < members.size(); ++i) {
        const JsonView saved = members.at(i);
        const std::string id = saved.string_or("id", "");
        GroupMember& member = group.members[id];
        member.info = {
            .id = id, .client_id = saved.string_or("client_id", ""), .client_host = saved.string_or("host", "")};
        member.session_ms = saved.int_or("session_ms", 0);
        member.rebalance_ms = saved.int_or("rebalance_ms", 0);
        member.seen_ms = clock_.monotonic_ms();
        for (size_t k = 0; k < saved.get("protocols").size(); ++k)
            member.protocols.emplace_back(saved.get("protocols").at(k).as_string().value_or(""), "");
    }
    // Assignments are not saved, so all members rejoin. Those that are gone time out.
    begin_joining(group);
}

Status Groups::save_rosters(const std::function<Status(const GroupKey&, const std::string&)>& save) {
    std::map<GroupKey, std::pair<int32_t, std::string>> changed;
    std::unique_lock lock(mutex_);
    for (const auto& [key, group] : groups_) {
        const bool has_roster = group.protocol_type == WORKER_PROTOCOL;
        const bool is_settled = group.stage == Stage::stable || group.stage == Stage::empty;
        if (has_roster && is_settled && group.generation != group.saved_generation)
            changed[key] = {group.generation, roster_of(group)};
    }
    for (const auto& [key, roster] : changed) {
        lock.unlock();
        TRY(save(key, roster.second));
        lock.lock();
        if (const auto group = groups_.find(key); group != groups_.end()) group->second.saved_generation = roster.first;
    }
    return {};
}

}  // namespace belfry::kafka
