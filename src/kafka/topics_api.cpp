// Which topics there are, where they are, and how they are kept.
#include "base/hash.h"
#include "base/number.h"
#include "kafka/service.h"
#include "kafka/topic_settings.h"

namespace belfry::kafka {
namespace {

constexpr int32_t NO_OPERATIONS = INT32_MIN;  // not told

/// Topic numbers are never reused, and the cluster's ID makes them unique beyond it.
std::string uuid_of(const Service& service, const Topic& topic) {
    std::string out;
    put_be64(out, hash64(service.cluster_id) >> 1);  // Kafka's tools cannot take an ID that starts with '-' in base64
    put_be64(out, topic.info.id);
    return out;
}

/// A topic in a request that may name it by its ID instead.
struct TopicReference {
    std::optional<std::string_view> name;
    std::string_view uuid;  // "" is none
};

std::string_view read_uuid(RequestReader& in) {
    const std::string_view uuid = in.uuid();
    return uuid.find_first_not_of('\0') == std::string_view::npos ? std::string_view() : uuid;
}

std::map<std::string, TopicPtr, std::less<>> topics_by_uuid(const Service& service,
                                                            const Call& call,
                                                            const std::vector<TopicReference>& wanted) {
    std::map<std::string, TopicPtr, std::less<>> out;
    if (std::ranges::all_of(wanted, [](const TopicReference& one) { return one.uuid.empty(); })) return out;
    for (const TopicPtr& topic : service.broker.topics(call.client.rights.tenant))
        out[uuid_of(service, *topic)] = topic;
    return out;
}

void put_brokers(const Brokers& brokers, Call& call, bool with_rack) {
    // Clients forget the brokers that are not listed. Without a leader, this node may be the one that is cut off.
    const auto is_listed = [&](const Brokers::Node& node) {
        return node.there || (brokers.leader < 0 && node.port != 0);
    };
    call.out.begin_list(static_cast<size_t>(std::ranges::count_if(brokers.nodes, is_listed)));
    for (const Brokers::Node& node : brokers.nodes) {
        if (!is_listed(node)) continue;
        call.out.i32(node.id).text(node.host).i32(node.port);
        if (with_rack) call.out.text_or_null(std::nullopt);
        call.out.end_struct();
    }
}

void put_ids(const Brokers& brokers, Call& call, const std::function<bool(const Brokers::Node&)>& which) {
    call.out.begin_list(static_cast<size_t>(std::ranges::count_if(brokers.nodes, which)));
    for (const Brokers::Node& node : brokers.nodes)
        if (which(node)) call.out.i32(node.id);
}

/// Each node has all of it, and one leads all partitions.
void put_topic(const Service& service, const Topic& topic, const Brokers& brokers, Call& call) {
    ResponseWriter& out = call.out;
    out << Fault::none;
    out.text(topic.info.name);
    if (call.version >= 10) out.uuid(uuid_of(service, topic));
    if (call.version >= 1) out.boolean(topic.is_own);  // clients leave internal topics out of patterns
    out.begin_list(topic.partitions.size());
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
        out << (brokers.leader < 0 ? Fault::leader_not_available : Fault::none);
        out.i32(static_cast<int32_t>(i)).i32(brokers.leader);
        if (call.version >= 7) out.i32(brokers.epoch);
        put_ids(brokers, call, [](const Brokers::Node&) { return true; });
        put_ids(brokers, call, [](const Brokers::Node& node) { return node.there; });
        if (call.version >= 5) put_ids(brokers, call, [](const Brokers::Node& node) { return !node.there; });
        out.end_struct();
    }
    if (call.version >= 8) out.i32(NO_OPERATIONS);
    out.end_struct();
}

/// One that is not there is made, if whoever asks may write.
Result<TopicPtr> find_or_make(Service& service, const Call& call, std::string_view name, bool may_make) {
    Broker& broker = service.broker;
    if (TopicPtr there = broker.find(call.client.rights.tenant, name)) return there;
    if (!may_make || !broker.config().makes_topics || !call.client.rights.writes)
        return make_error(Code::not_found, "topic {} not found", name);
    return service.partition_quota.find_or_make(call.client.rights.tenant, name);
}

}  // namespace

Brokers brokers_of(const Service& service, const Call& call) {
    if (service.cluster) return service.cluster();
    const std::string& advertised = service.broker.config().advertised;
    const size_t colon = advertised.rfind(':');
    Brokers out{.nodes = {}, .epoch = static_cast<int32_t>(service.broker.queue().epoch())};
    if (colon == std::string::npos)
        out.nodes.push_back({.host = call.client.local.host, .port = call.client.local.port});
    else
        out.nodes.push_back({.host = advertised.substr(0, colon),
                             .port = static_cast<int32_t>(parse_int(advertised.substr(colon + 1)).value_or(0))});
    return out;
}

void answer_metadata(Service& service, Call& call) {
    std::vector<TopicReference> wanted;
    const bool named = call.in.each([&] {
        TopicReference& one = wanted.emplace_back();
        if (call.version >= 10) one.uuid = read_uuid(call.in);
        one.name = call.in.text_or_null();
        call.in.end_struct();
    });
    const bool may_make = call.version < 4 || call.in.boolean();
    if (!call.in.ok()) return;
    const bool all = call.version == 0 ? wanted.empty() : !named;
    const bool may_look = call.client.rights.reads || call.client.rights.writes;
    std::vector<TopicPtr> found;
    std::vector<std::pair<TopicReference, Fault>> missing;
    // Producers name their topics, so a client without a credential needs no list.
    const bool may_list = call.client.rights.reads || (may_look && !call.client.rights.user.empty());
    if (all && may_list) found = service.broker.topics(call.client.rights.tenant);
    const auto by_uuid = topics_by_uuid(service, call, wanted);
    std::set<std::string_view> seen;
    for (const TopicReference& one : wanted) {
        if (!seen.insert(one.uuid.empty() ? one.name.value_or("") : one.uuid).second) continue;
        if (!may_look) {
            missing.emplace_back(one, Fault::topic_authorization_failed);
        } else if (const auto at = by_uuid.find(one.uuid); at != by_uuid.end()) {
            found.push_back(at->second);
        } else if (!one.uuid.empty()) {
            missing.emplace_back(TopicReference{.name = std::nullopt, .uuid = one.uuid}, Fault::unknown_topic_id);
        } else if (!is_topic_name(one.name.value_or(""))) {
            missing.emplace_back(one, Fault::invalid_topic);
        } else if (const Result<TopicPtr> topic = find_or_make(service, call, one.name.value_or(""), may_make);
                   topic.ok()) {
            found.push_back(*topic);
        } else if (topic.error().code == Code::not_found) {
            missing.emplace_back(one, Fault::unknown_topic_or_partition);
        } else {
            // clients retry after the first of these
            missing.emplace_back(one,
                                 may_pass(topic.error().code) ? Fault::leader_not_available : fault_of(topic.error()));
        }
    }
    const Brokers brokers = brokers_of(service, call);
    ResponseWriter& out = call.out;
    if (call.version >= 3) out.i32(0);
    put_brokers(brokers, call, call.version >= 1);
    if (call.version >= 2) out.text_or_null(service.cluster_id);
    if (call.version >= 1) out.i32(brokers.leader);
    out.begin_list(found.size() + missing.size());
    for (const TopicPtr& topic : found)
        put_topic(service, *topic, brokers, call);
    for (const auto& [topic, fault] : missing) {
        out << fault;
        out.text_or_null(call.version >= 12 ? topic.name : topic.name.value_or(""));
        if (call.version >= 10) out.uuid(topic.uuid);
        if (call.version >= 1) out.boolean(false);
        out.begin_list(0);
        if (call.version >= 8) out.i32(NO_OPERATIONS);
        out.end_struct();
    }
    if (call.version >= 8 && call.version <= 10) out.i32(NO_OPERATIONS);
    out.end_struct();
}

void answer_describe_cluster(Service& service, Call& call) {
    (void)call.in.boolean();
    call.in.end_struct();
    const Brokers brokers = brokers_of(service, call);
    call.out.i32(0) << Fault::none;
    call.out.text_or_null(std::nullopt).text(service.cluster_id).i32(brokers.leader);
    put_brokers(brokers, call, true);
    call.out.i32(NO_OPERATIONS);
    call.out.end_struct();
}

namespace {

struct NewTopic {
    TopicInfo info;
    int32_t partitions = -1;
    int16_t replicas = -1;
    std::vector<int32_t> assigned;  // the partitions of a manual replica assignment, whose nodes are ignored
    std::string_view null_setting;
    std::string uuid;
    Status done;
    Fault fault = Fault::none;
};

NewTopic read_new_topic(RequestReader& in) {
    NewTopic out;
    out.info.name = in.text();
    out.partitions = in.i32();
    out.replicas = in.i16();
    in.each([&] {
        out.assigned.push_back(in.i32());
        in.each([&] { (void)in.i32(); });
        in.end_struct();
    });
    in.each([&] {
        const std::string_view name = in.text();
        if (const auto value = in.text_or_null())
            out.info.settings[std::string(name)] = *value;
        else
            out.null_setting = name;
        in.end_struct();
    });
    in.end_struct();
    return out;
}

/// Completes `topic.info`. The checks are in Kafka's order, because applications rely on "already exists".
std::pair<Fault, std::string> validate(const Service& service, NewTopic& topic, int32_t nodes) {
    TopicInfo& info = topic.info;
    if (!is_topic_name(info.name))
        return {Fault::invalid_topic, "a topic name must be at most 249 letters, digits, '.', '_' or '-'"};
    if (service.broker.find(info.tenant, info.name))
        return {Fault::topic_exists, fmt::format("topic {} already exists", info.name)};
    if (!topic.null_setting.empty()) return {Fault::invalid_config, fmt::format("{} is null", topic.null_setting)};
    if (const Status valid = normalize_settings(info); !valid.ok())
        return {Fault::invalid_config, valid.error().message};
    if (!topic.assigned.empty() && (topic.partitions != -1 || topic.replicas != -1))
        return {Fault::invalid_request, "with a replica assignment, partitions and replication factor must be -1"};
    std::ranges::sort(topic.assigned);
    for (size_t i = 0; i < topic.assigned.size(); ++i)
        if (topic.assigned[i] != static_cast<int32_t>(i))
            return {Fault::invalid_replica_assignment, "partitions must be numbered consecutively from 0"};
    if (topic.replicas > nodes || topic.replicas == 0 || topic.replicas < -1)
        return {Fault::invalid_replication_factor,
                fmt::format("every topic is replicated to all nodes ({}); use replication factor -1", nodes)};
    if (topic.partitions == 0 || topic.partitions < -1)
        return {Fault::invalid_partitions, "a topic must have at least one partition"};
    info.partitions =
        topic.partitions > 0 ? static_cast<uint32_t>(topic.partitions) : service.broker.config().partitions;
    if (!topic.assigned.empty()) info.partitions = static_cast<uint32_t>(topic.assigned.size());
    return {Fault::none, ""};
}

}  // namespace

void answer_create_topics(Service& service, Call& call) {
    RequestReader& in = call.in;
    std::vector<NewTopic> all;
    std::map<std::string, size_t> places;  // in `all`, by name
    in.each([&] {
        NewTopic one = read_new_topic(in);
        one.info.tenant = call.client.rights.tenant;
        const auto [place, is_first] = places.try_emplace(one.info.name, all.size());
        if (is_first)
            all.push_back(std::move(one));
        else
            all[place->second].fault = Fault::invalid_request;
    });
    (void)in.i32();
    const bool only_check = call.version >= 1 && in.boolean();
    in.end_struct();
    if (!in.ok()) return;
    const auto nodes = static_cast<int32_t>(brokers_of(service, call).nodes.size());
    for (NewTopic& one : all) {
        std::string reason = "the request names this topic more than once";
        if (!call.client.rights.writes) {
            one.fault = Fault::topic_authorization_failed;
            reason = "this client is not authorized to create topics";
        }
        if (one.fault == Fault::none) std::tie(one.fault, reason) = validate(service, one, nodes);
        if (one.fault != Fault::none) {
            one.done = Error{Code::invalid, std::move(reason)};
            continue;
        }
        if (only_check)
            one.done = service.partition_quota.check(one.info.tenant, one.info.partitions);
        else if (const Result<TopicPtr> made = service.partition_quota.make_topic(one.info); made.ok())
            one.uuid = uuid_of(service, **made);
        else
            one.done = made.error();
        if (!one.done.ok()) one.fault = fault_of(one.done.error());
        if (one.done.ok() && !only_check) call.changes.push_back("topic " + one.info.name);
    }
    ResponseWriter& out = call.out;
    if (call.version >= 2) out.i32(0);
    out.begin_list(all.size());
    for (const NewTopic& one : all) {
        const bool ok = one.done.ok();
        out.text(one.info.name);
        if (call.version >= 7) out.uuid(one.uuid);
        out << one.fault;
        if (call.version >= 1) out.text_or_null(ok ? std::nullopt : std::optional(message_of(one.done)));
        if (call.version >= 5) {
            out.i32(ok ? static_cast<int32_t>(one.info.partitions) : -1).i16(static_cast<int16_t>(ok ? nodes : -1));
            const auto settings = settings_of(one.info, service.broker.config());
            out.begin_list(ok ? settings.size() : 0);
            for (const TopicSetting& s : settings) {
                if (!ok) break;
                out.text(s.name).text_or_null(s.value).boolean(false).i8(s.is_default ? 5 : 1).boolean(false);
                out.end_struct();
            }
        }
        out.end_struct();
    }
    out.end_struct();
}

void answer_delete_topics(Service& service, Call& call) {
    RequestReader& in = call.in;
    std::vector<TopicReference> wanted;
    in.each([&] {
        TopicReference& one = wanted.emplace_back();
        one.name = in.text_or_null();
        if (call.version < 6) return;
        one.uuid = read_uuid(in);
        in.end_struct();
    });
    (void)in.i32();
    in.end_struct();
    if (!in.ok()) return;
    const auto by_uuid = topics_by_uuid(service, call, wanted);
    ResponseWriter& out = call.out;
    if (call.version >= 1) out.i32(0);
    out.begin_list(wanted.size());
    for (const TopicReference& one : wanted) {
        TopicPtr topic;
        Fault fault = Fault::topic_authorization_failed;
        Status done = make_error(Code::invalid, "deleting topics requires an authenticated user with edit permission");
        if (call.client.rights.edits) {
            const auto at = by_uuid.find(one.uuid);
            if (at != by_uuid.end()) topic = at->second;
            if (one.uuid.empty()) topic = service.broker.find(call.client.rights.tenant, one.name.value_or(""));
            done = topic ? service.broker.remove_topic(topic->info.tenant, topic->info.name)
                         : make_error(Code::not_found, "topic not found");
            fault = done.ok() ? Fault::none : fault_of_change(done.error());
            if (!topic && !one.uuid.empty()) fault = Fault::unknown_topic_id;
            if (topic && done.ok()) call.changes.push_back("topic " + topic->info.name);
        }
        const auto name = topic ? std::optional<std::string_view>(topic->info.name) : one.name;
        out.text_or_null(call.version >= 6 ? name : name.value_or(""));
        if (call.version >= 6) out.uuid(topic ? uuid_of(service, *topic) : std::string(one.uuid));
        out << fault;
        if (call.version >= 5) out.text_or_null(done.ok() ? std::nullopt : std::optional(message_of(done)));
        out.end_struct();
    }
    out.end_struct();
}

void answer_create_partitions(Service& service, Call& call) {
    RequestReader& in = call.in;
    std::vector<std::pair<std::string_view, int32_t>> wanted;
    in.each([&] {
        const std::string_view name = in.text();
        wanted.emplace_back(name, in.i32());
        in.each([&] {
            in.each([&] { (void)in.i32(); });
            in.end_struct();
        });
        in.end_struct();
    });
    (void)in.i32();
    const bool only_check = in.boolean();
    in.end_struct();
    if (!in.ok()) return;
    ResponseWriter& out = call.out;
    out.i32(0).begin_list(wanted.size());
    for (const auto& [name, count] : wanted) {
        const TopicPtr topic = service.broker.find(call.client.rights.tenant, name);
        Status done;
        Fault fault = Fault::none;
        if (!call.client.rights.writes) {
            fault = Fault::topic_authorization_failed;
        } else if (!topic) {
            fault = Fault::unknown_topic_or_partition;
        } else if (count <= static_cast<int32_t>(topic->info.partitions)) {
            fault = Fault::invalid_partitions;
            done = make_error(Code::invalid, "the topic has {} partitions; the count can only be increased",
                              topic->info.partitions);
        } else {
            const auto total = static_cast<uint32_t>(count);
            done = only_check ? service.partition_quota.check(topic->info.tenant, total - topic->info.partitions)
                              : service.partition_quota.grow(*topic, total);
            if (!done.ok()) fault = fault_of_change(done.error());
            if (done.ok() && !only_check) call.changes.push_back(fmt::format("topic {}: {} partitions", name, total));
        }
        out.text(name) << fault;
        out.text_or_null(done.ok() ? std::nullopt : std::optional(message_of(done)));
        out.end_struct();
    }
    out.end_struct();
}

}  // namespace belfry::kafka
