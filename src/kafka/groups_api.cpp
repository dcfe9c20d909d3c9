// Groups of consumers, and how far they have read.
#include "base/ascii.h"
#include "kafka/group_admin.h"
#include "kafka/service.h"

namespace belfry::kafka {
namespace {

Groups::Member read_member(Call& call, int16_t instance_from) {
    Groups::Member out;
    out.group = {call.client.rights.tenant, std::string(call.in.text())};
    out.generation = call.in.i32();
    out.id = call.in.text();
    if (call.version >= instance_from)
        if (const auto instance = call.in.text_or_null()) out.instance = std::string(*instance);
    return out;
}

}  // namespace

// The node that leads is the coordinator of all groups and transactions.
void answer_find_coordinator(Service& service, Call& call) {
    std::vector<std::string_view> keys;
    if (call.version <= 3) keys.push_back(call.in.text());
    if (call.version >= 1) (void)call.in.i8();
    if (call.version >= 4) call.in.each([&] { keys.push_back(call.in.text()); });
    call.in.end_struct();
    const Brokers brokers = brokers_of(service, call);
    const auto at = std::ranges::find_if(
        brokers.nodes, [&](const Brokers::Node& node) { return node.id == brokers.leader && node.there; });
    const bool known = at != brokers.nodes.end();
    const Fault fault = known ? Fault::none : Fault::coordinator_not_available;
    const Brokers::Node found = known ? *at : Brokers::Node{.id = -1, .host = "", .port = -1};
    ResponseWriter& out = call.out;
    if (call.version >= 1) out.i32(0);
    if (call.version >= 4) {
        out.begin_list(keys.size());
        for (const std::string_view key : keys) {
            out.text(key).i32(found.id).text(found.host).i32(found.port) << fault;
            out.text_or_null(std::nullopt);
            out.end_struct();
        }
    } else {
        out << fault;
        if (call.version >= 1) out.text_or_null(std::nullopt);
        out.i32(found.id).text(found.host).i32(found.port);
    }
    out.end_struct();
}

void answer_join_group(Service& service, Call& call) {
    RequestReader& in = call.in;
    Groups::JoinRequest request;
    request.group = {call.client.rights.tenant, std::string(in.text())};
    request.session_ms = in.i32();
    request.rebalance_ms = call.version >= 1 ? in.i32() : request.session_ms;
    request.member = in.text();
    if (call.version >= 5)
        if (const auto instance = in.text_or_null()) request.instance = std::string(*instance);
    request.protocol_type = in.text();
    in.each([&] {
        const std::string name(in.text());
        request.protocols.emplace_back(name, std::string(in.bytes()));
        in.end_struct();
    });
    in.end_struct();
    if (!in.ok()) return;
    request.client_id = call.client_id;
    request.client_host = call.client.peer.host;
    request.needs_member_id = call.version >= 4;
    const Groups::Joined joined = call.client.rights.consumes()
                                      ? service.groups.join(request)
                                      : Groups::Joined{.fault = Fault::group_authorization_failed, .members = {}};
    // The member may leave before offset expiry sees it. A failed write is no reason to reject the member.
    if (joined.fault == Fault::none) (void)renew_activity(service.broker, request.group);
    ResponseWriter& out = call.out;
    if (call.version >= 2) out.i32(0);
    out << joined.fault;
    out.i32(joined.generation).text(joined.protocol).text(joined.leader).text(joined.member);
    out.begin_list(joined.members.size());
    for (const Groups::MemberInfo& member : joined.members) {
        out.text(member.id);
        if (call.version >= 5) out.text_or_null(member.instance);
        out.bytes(member.metadata);
        out.end_struct();
    }
    out.end_struct();
}

void answer_sync_group(Service& service, Call& call) {
    const Groups::Member member = read_member(call, 3);
    std::map<std::string, std::string> assignments;
    call.in.each([&] {
        const std::string id(call.in.text());
        assignments[id] = call.in.bytes();
        call.in.end_struct();
    });
    call.in.end_struct();
    if (!call.in.ok()) return;
    const Groups::Synced synced = call.client.rights.consumes()
                                      ? service.groups.sync(member, assignments)
                                      : Groups::Synced{.fault = Fault::group_authorization_failed, .assignment = ""};
    if (call.version >= 1) call.out.i32(0);
    call.out << synced.fault;
    call.out.bytes(synced.assignment);
    call.out.end_struct();
}

void answer_heartbeat(Service& service, Call& call) {
    const Groups::Member member = read_member(call, 3);
    call.in.end_struct();
    if (call.version >= 1) call.out.i32(0);
    call.out << (call.client.rights.consumes() ? service.groups.heartbeat(member) : Fault::group_authorization_failed);
    call.out.end_struct();
}

void answer_leave_group(Service& service, Call& call) {
    RequestReader& in = call.in;
    const GroupKey group{call.client.rights.tenant, std::string(in.text())};
    std::vector<Groups::Member> members;
    if (call.version <= 2) {
        members.push_back({.group = group, .id = std::string(in.text()), .instance = std::nullopt});
    } else {
        in.each([&] {
            Groups::Member& member = members.emplace_back();
            member.group = group;
            member.id = in.text();
            if (const auto instance = in.text_or_null()) member.instance = std::string(*instance);
            in.end_struct();
        });
    }
    in.end_struct();
    if (!in.ok()) return;
    const bool has_group_id = !group.group.empty();
    if (!has_group_id) members.clear();
    std::vector<Fault> faults;
    for (const Groups::Member& member : members)
        faults.push_back(call.client.rights.consumes() ? service.groups.leave(member)
                                                       : Fault::group_authorization_failed);
    ResponseWriter& out = call.out;
    if (call.version >= 1) out.i32(0);
    out << (!has_group_id ? Fault::invalid_group_id : call.version <= 2 ? faults.front() : Fault::none);
    if (call.version >= 3) {
        out.begin_list(members.size());
        for (size_t i = 0; i < members.size(); ++i) {
            out.text(members[i].id).text_or_null(members[i].instance) << faults[i];
            out.end_struct();
        }
    }
    out.end_struct();
}

SentPositions read_positions(
    const Service& service, Call& call, const GroupKey& group, int16_t epoch_from, bool has_time) {
    constexpr size_t METADATA_BYTES_MAX = 4096;  // as Kafka's: all of them stay in memory
    RequestReader& in = call.in;
    SentPositions out;
    const int64_t now_ms = service.broker.clock().now_ms();
    in.each([&] {
        auto& [name, partitions] = out.answers.emplace_back();
        name = in.text();
        const TopicPtr topic = service.broker.find(call.client.rights.tenant, name);
        const bool is_protected =
            !call.client.rights.edits && is_ingestion_offset(service.broker.config(), group, name);
        in.each([&, &partitions = partitions] {
            const int32_t number = in.i32();
            SavedOffset saved{.offset = in.i64(), .time_ms = now_ms};
            if (call.version >= epoch_from) saved.leader_epoch = in.i32();
            if (has_time) (void)in.i64();
            const std::string_view metadata = in.text();
            in.end_struct();
            Fault fault = Fault::none;
            if (is_protected)
                fault = Fault::group_authorization_failed;
            else if (!topic || topic->partition(number) == nullptr)
                fault = Fault::unknown_topic_or_partition;
            else if (metadata.size() > METADATA_BYTES_MAX)
                fault = Fault::offset_metadata_too_large;
            partitions.emplace_back(number, fault);
            if (fault != Fault::none) return;
            saved.metadata = metadata;
            out.offsets[{topic->info.id, static_cast<uint32_t>(number)}] = std::move(saved);
        });
        in.end_struct();
    });
    in.end_struct();
    return out;
}

void answer_offset_commit(Service& service, Call& call) {
    RequestReader& in = call.in;
    Groups::Member member;
    member.group = {call.client.rights.tenant, std::string(in.text())};
    if (call.version >= 1) {
        member.generation = in.i32();
        member.id = in.text();
    }
    if (call.version >= 7)
        if (const auto instance = in.text_or_null()) member.instance = std::string(*instance);
    if (call.version >= 2 && call.version <= 4) (void)in.i64();
    const SentPositions sent = read_positions(service, call, member.group, 6, call.version == 1);
    if (!in.ok()) return;
    Fault fault = call.client.rights.consumes() ? service.groups.may_commit(member) : Fault::group_authorization_failed;
    if (fault == Fault::none)
        if (const Status saved = service.transactions.commit_offsets(member.group, sent.offsets); !saved.ok())
            fault = saved.error().code == Code::exhausted ? Fault::invalid_commit_offset_size
                                                          : Fault::coordinator_not_available;
    ResponseWriter& out = call.out;
    if (call.version >= 3) out.i32(0);
    put_faults(out, sent.answers, fault);
    out.end_struct();
}

namespace {

/// What is asked of one group, and the answer of it.
struct OffsetQuestion {
    std::string_view group;
    bool all = false;
    std::vector<std::pair<std::string_view, std::vector<int32_t>>> topics;
};

void read_question(Call& call, OffsetQuestion& out) {
    RequestReader& in = call.in;
    out.group = in.text();
    out.all = !in.each([&] {
        auto& [topic, partitions] = out.topics.emplace_back();
        topic = in.text();
        in.each([&, &partitions = partitions] { partitions.push_back(in.i32()); });
        in.end_struct();
    });
}

struct AskedTopic {
    TopicPtr topic;  // null: there is none
    std::string_view name;
    std::vector<int32_t> partitions;
};

std::vector<AskedTopic> topics_of(const Service& service,
                                  const Call& call,
                                  const OffsetQuestion& question,
                                  const Broker::Offsets& saved) {
    std::vector<AskedTopic> out;
    for (const auto& [name, partitions] : question.topics)
        out.push_back({service.broker.find(call.client.rights.tenant, name), name, partitions});
    if (!question.all) return out;
    for (const TopicPtr& topic : service.broker.topics(call.client.rights.tenant)) {
        std::vector<int32_t> partitions;
        for (uint32_t i = 0; i < topic->partitions.size(); ++i)
            if (saved.contains({topic->info.id, i})) partitions.push_back(static_cast<int32_t>(i));
        if (!partitions.empty()) out.push_back({topic, topic->info.name, std::move(partitions)});
    }
    return out;
}

/// Why there is no position is told once behind the list, and to older clients with each partition.
void put_offsets(const Service& service, Call& call, const OffsetQuestion& question, bool needs_stable) {
    const bool is_leader = service.confirm_leadership();
    const GroupKey group{call.client.rights.tenant, std::string(question.group)};
    // asked first: what is decided meanwhile is among the positions
    const std::set<PartitionKey> undecided =
        needs_stable ? service.transactions.undecided(group) : std::set<PartitionKey>();
    const Broker::Offsets saved = service.broker.offsets_of(group);
    Fault fault = call.client.rights.reads ? Fault::none : Fault::group_authorization_failed;
    // asked last: a node that does not lead any more says so before it forgets positions
    if (!is_leader || !service.groups.leads()) fault = Fault::not_coordinator;
    const bool tells_once = call.version >= 2;
    std::vector<AskedTopic> topics;
    if (fault == Fault::none || !tells_once) topics = topics_of(service, call, question, saved);
    ResponseWriter& out = call.out;
    out.begin_list(topics.size());
    for (const auto& [topic, name, partitions] : topics) {
        out.text(name).begin_list(partitions.size());
        for (const int32_t number : partitions) {
            const PartitionKey place{topic ? topic->info.id : 0, static_cast<uint32_t>(number)};
            const Fault own = undecided.contains(place) ? Fault::unstable_offset_commit : fault;
            const auto at = topic && own == Fault::none ? saved.find(place) : saved.end();  // topic 0 has the activity
            const SavedOffset offset = at == saved.end() ? SavedOffset() : at->second;
            out.i32(number).i64(offset.offset);
            if (call.version >= 5) out.i32(offset.leader_epoch);
            out.text_or_null(offset.metadata) << own;
            out.end_struct();
        }
        out.end_struct();
    }
    if (tells_once) out << fault;
}

}  // namespace

void answer_offset_fetch(Service& service, Call& call) {
    RequestReader& in = call.in;
    std::vector<OffsetQuestion> questions;
    if (call.version <= 7) {
        read_question(call, questions.emplace_back());
    } else {
        in.each([&] {
            read_question(call, questions.emplace_back());
            in.end_struct();
        });
    }
    const bool needs_stable = call.version >= 7 && in.boolean();
    in.end_struct();
    if (!in.ok()) return;
    ResponseWriter& out = call.out;
    if (call.version >= 3) out.i32(0);
    if (call.version >= 8) out.begin_list(questions.size());
    for (const OffsetQuestion& question : questions) {
        if (call.version >= 8) out.text(question.group);
        put_offsets(service, call, question, needs_stable);
        if (call.version >= 8) out.end_struct();
    }
    out.end_struct();
}

void answer_describe_groups(Service& service, Call& call) {
    std::vector<std::string> names;
    call.in.each([&] { names.emplace_back(call.in.text()); });
    if (!call.in.ok()) return;
    ResponseWriter& out = call.out;
    if (call.version >= 1) out.i32(0);
    out.begin_list(names.size());
    for (const std::string& name : names) {
        const GroupKey key{call.client.rights.tenant, name};
        Groups::GroupInfo group{.name = name, .state = "Dead", .members = {}};
        Fault fault = service.groups.leads() ? Fault::none : Fault::not_coordinator;
        if (!call.client.rights.reads)
            fault = Fault::group_authorization_failed;
        else if (auto found = describe_group(service.broker, service.groups, key))
            group = *std::move(found);
        out << fault;
        out.text(name).text(group.state).text(group.protocol_type).text(group.protocol);
        out.begin_list(group.members.size());
        for (const Groups::MemberInfo& member : group.members) {
            out.text(member.id);
            if (call.version >= 4) out.text_or_null(member.instance);
            out.text(member.client_id).text(member.client_host);
            out.bytes(group.protocol.empty() ? "" : member.metadata).bytes(member.assignment);  // none in a rebalance
            out.end_struct();
        }
        if (call.version >= 3) out.i32(INT32_MIN);
        out.end_struct();
    }
    out.end_struct();
}

void answer_list_groups(Service& service, Call& call) {
    constexpr std::string_view GROUP_TYPE = "classic";
    std::set<std::string> states;
    std::set<std::string> types;
    if (call.version >= 4) call.in.each([&] { states.insert(lower(call.in.text())); });
    if (call.version >= 5) call.in.each([&] { types.insert(lower(call.in.text())); });
    std::vector<Groups::GroupInfo> groups;
    // programs that ask all nodes want each group once
    if (call.client.rights.reads && service.groups.leads() &&
        (types.empty() || types.contains(std::string(GROUP_TYPE))))
        groups = list_groups(service.broker, service.groups, call.client.rights.tenant);
    std::erase_if(groups, [&](const Groups::GroupInfo& group) {
        return !states.empty() && !states.contains(lower(group.state));
    });
    ResponseWriter& out = call.out;
    if (call.version >= 1) out.i32(0);
    out << Fault::none;
    out.begin_list(groups.size());
    for (const Groups::GroupInfo& group : groups) {
        out.text(group.name).text(group.protocol_type);
        if (call.version >= 4) out.text(group.state);
        if (call.version >= 5) out.text(GROUP_TYPE);
        out.end_struct();
    }
    out.end_struct();
}

namespace {

Fault may_delete(const Service& service, const Call& call, const GroupKey& key) {
    const auto& rights = call.client.rights;
    if (!rights.edits && (!rights.reads || !rights.writes || is_own_group(key)))
        return Fault::group_authorization_failed;
    return service.groups.leads() ? Fault::none : Fault::not_coordinator;
}

Fault fault_of_deletion(const Status& done) {
    if (done.ok()) return Fault::none;
    if (done.error().code == Code::conflict) return Fault::non_empty_group;
    return done.error().code == Code::not_found ? Fault::group_not_found : Fault::coordinator_not_available;
}

/// A consumer's metadata begins with a version and the list of its topics. What cannot be read may include any topic.
bool subscribes_to(const Groups::MemberInfo& member, std::string_view topic) {
    RequestReader in(member.metadata, false);
    (void)in.i16();
    bool found = false;
    in.each([&] { found |= in.text() == topic; });
    return found || !in.ok();
}

}  // namespace

void answer_delete_groups(Service& service, Call& call) {
    std::vector<std::string> names;
    call.in.each([&] { names.emplace_back(call.in.text()); });
    if (!call.in.ok()) return;
    ResponseWriter& out = call.out;
    out.i32(0).begin_list(names.size());
    for (const std::string& name : names) {
        const GroupKey key{call.client.rights.tenant, name};
        Fault fault = may_delete(service, call, key);
        if (fault == Fault::none)
            fault = fault_of_deletion(delete_group(service.broker, service.groups, service.transactions, key));
        if (fault == Fault::none) call.changes.push_back("group " + name);
        out.text(name) << fault;
        out.end_struct();
    }
    out.end_struct();
}

void answer_offset_delete(Service& service, Call& call) {
    const GroupKey key{call.client.rights.tenant, std::string(call.in.text())};
    std::vector<PartitionFaults> topics = read_topic_partitions(call.in).value_or(std::vector<PartitionFaults>());
    if (!call.in.ok()) return;
    const std::optional<Groups::GroupInfo> group = describe_group(service.broker, service.groups, key);
    Fault fault = may_delete(service, call, key);
    if (fault == Fault::none && !group) fault = key.group.empty() ? Fault::invalid_group_id : Fault::group_not_found;
    if (fault == Fault::none && group) {
        if (!group->members.empty() && group->protocol_type != "consumer") fault = Fault::non_empty_group;
        Broker::Offsets deleted;
        for (PartitionFaults& wanted : topics) {
            const TopicPtr topic = service.broker.find(key.tenant, wanted.topic);
            const bool is_subscribed = std::ranges::any_of(
                group->members, [&](const Groups::MemberInfo& member) { return subscribes_to(member, wanted.topic); });
            for (auto& [number, own] : wanted.partitions) {
                if (!topic || topic->partition(number) == nullptr)
                    own = Fault::unknown_topic_or_partition;
                else if (is_subscribed)
                    own = Fault::group_subscribed_to_topic;
                else
                    deleted[{topic->info.id, static_cast<uint32_t>(number)}] = {};
            }
        }
        const auto is_deleted = [&](PartitionKey partition) { return deleted.contains(partition); };
        if (fault == Fault::none && (!service.transactions.drop_offsets(key, is_deleted).ok() ||
                                     !service.broker.save_offsets(key, deleted).ok()))
            fault = Fault::coordinator_not_available;
        if (fault == Fault::none && !deleted.empty())
            call.changes.push_back(fmt::format("group {}: partitions={}", key.group, deleted.size()));
    }
    if (fault != Fault::none) topics.clear();
    put_faults((call.out << fault).i32(0), topics, Fault::none);
}

}  // namespace belfry::kafka
