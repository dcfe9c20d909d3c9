// Who reads topics, and how far behind he is; transactions that are open.
#include "api/queue/queue_api.h"
#include "base/json.h"

#include <set>

namespace belfry::api {
namespace {

void write_positions(JsonWriter& json,
                     const std::vector<kafka::TopicPtr>& topics,
                     const kafka::Broker::Offsets& saved) {
    json.key("positions").begin_array();
    uint64_t behind = 0;
    for (const kafka::TopicPtr& topic : topics)
        for (auto at = saved.lower_bound({topic->info.id, 0});
             at != saved.end() && at->first.topic == topic->info.id && at->first.number < topic->partitions.size();
             ++at) {
            const uint64_t end = topic->partitions[at->first.number]->stable_end();
            const uint64_t lag = end - std::min(end, static_cast<uint64_t>(at->second.offset));
            behind += lag;
            json.begin_object()
                .field("topic", topic->info.name)
                .field("partition", at->first.number)
                .field("offset", at->second.offset)
                .field("end", end)
                .field("lag", lag)
                .field("time_ms", at->second.time_ms)
                .end_object();
        }
    json.end_array().field("lag", behind);
}

Result<http::Response> groups(const QueueApiParts& parts, const http::Request& request) {
    const std::string& tenant = request.identity.tenant;
    std::map<std::string, kafka::Groups::GroupInfo> all;
    for (const std::string& name : parts.broker.groups_with_offsets(tenant))
        all[name] = {.name = name, .state = "Empty", .members = {}};
    for (kafka::Groups::GroupInfo& group : parts.groups.list(tenant)) {
        const std::string name = group.name;
        all.insert_or_assign(name, std::move(group));
    }
    const std::vector<kafka::TopicPtr> topics = parts.broker.topics(tenant);
    JsonWriter json;
    json.begin_object().key("groups").begin_array();
    for (const auto& [name, group] : all) {
        json.begin_object().field("name", name).field("state", group.state).key("members").begin_array();
        for (const kafka::Groups::MemberInfo& member : group.members)
            json.begin_object()
                .field("id", member.id)
                .field("client", member.client_id)
                .field("host", member.client_host)
                .end_object();
        json.end_array();
        write_positions(json, topics, parts.broker.offsets_of({tenant, name}));
        json.end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<http::Response> remove(const QueueApiParts& parts, const http::Request& request) {
    const kafka::GroupKey key{request.identity.tenant, request.path_params.at("group")};
    const auto group = parts.groups.find(key);
    if (group && !group->members.empty())
        return make_error(Code::conflict, "consumer group {} has {} active members; stop them first", key.group,
                          group->members.size());
    if (parts.broker.offsets_of(key).empty())
        return make_error(Code::not_found, "consumer group {} not found", key.group);
    TRY(parts.broker.forget_group(key));
    return http::empty_response();
}

/// Where the group goes on; while it has members they say that.
Result<http::Response> set_positions(const QueueApiParts& parts, const http::Request& request) {
    const JsonView json = TRY(JsonView::parse(request.body));
    const kafka::Broker::Offsets offsets = TRY(read_positions(parts, request, json.get("positions")));
    const kafka::GroupKey key{request.identity.tenant, request.path_params.at("group")};
    if (parts.groups.may_commit({.group = key, .id = "", .instance = std::nullopt}) != kafka::Fault::none)
        return make_error(Code::conflict, "consumer group {} has active members; stop them before changing its offsets",
                          key.group);
    TRY(parts.broker.save_offsets(key, offsets));
    return http::empty_response();
}

Result<http::Response> transactions(const QueueApiParts& parts, const http::Request& request) {
    const std::vector<kafka::TopicPtr> all = parts.broker.topics(request.identity.tenant);
    JsonWriter json;
    json.begin_object().key("transactions").begin_array();
    for (const auto& [key, info] : parts.broker.transactions()) {
        if (key.tenant != request.identity.tenant || info.stage == kafka::TransactionInfo::Stage::idle) continue;
        std::set<std::string> topics;
        for (const kafka::TopicPtr& topic : all)
            for (const kafka::PartitionKey& partition : info.partitions)
                if (partition.topic == topic->info.id) topics.insert(topic->info.name);
        json.begin_object()
            .field("id", key.id)
            .field("changed_ms", info.changed_ms)
            .field("timeout_ms", info.timeout_ms)
            .key("topics")
            .begin_array();
        for (const std::string& topic : topics)
            json.string(topic);
        json.end_array().end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace

Result<kafka::Broker::Offsets> read_positions(const QueueApiParts& parts,
                                              const http::Request& request,
                                              const JsonView& positions) {
    kafka::Broker::Offsets out;
    for (size_t i = 0; i < positions.size(); ++i) {
        const JsonView at = positions.at(i);
        const std::string name = at.string_or("topic", "");
        const kafka::TopicPtr topic = parts.broker.find(request.identity.tenant, name);
        const int64_t partition = at.int_or("partition", 0);
        const int64_t offset = at.int_or("offset", -1);
        if (!topic || partition < 0 || static_cast<uint64_t>(partition) >= topic->partitions.size())
            return make_error(Code::not_found, "{} has no partition {}", name, partition);
        if (offset < 0) return make_error(Code::invalid, "position {}: offset is required and must not be negative", i);
        out[{topic->info.id, static_cast<uint32_t>(partition)}] = {
            .offset = offset, .metadata = "", .time_ms = parts.broker.clock().now_ms()};
    }
    return out;
}

void add_group_rows(http::RouteTable<QueueApiParts>& rows) {
    rows.push_back({"GET", "/api/v1/belfry/queue/groups", http::Access::read, groups});
    rows.push_back({"DELETE", "/api/v1/belfry/queue/groups/:group", http::Access::edit, remove});
    rows.push_back({"POST",
                    "/api/v1/belfry/queue/groups/:group/positions",
                    http::Access::read,
                    set_positions,
                    {.plain_body = true}});
    rows.push_back({"GET", "/api/v1/belfry/queue/transactions", http::Access::read, transactions});
}

}  // namespace belfry::api
