// Who reads topics, and how far behind he is; transactions that are open.
#include "api/queue/queue_api.h"
#include "base/json.h"
#include "base/number.h"
#include "http/access.h"
#include "kafka/group_admin.h"
#include "kafka/record_reader.h"

#include <set>

namespace belfry::api {
namespace {

void write_positions(JsonWriter& json,
                     const std::vector<kafka::TopicPtr>& topics,
                     std::string_view group,
                     const kafka::Broker::Offsets& saved) {
    json.key("positions").begin_array();
    uint64_t behind = 0;
    for (const kafka::PartitionLag& one : kafka::lag_of(topics, group, saved)) {
        behind += one.lag;
        json.begin_object()
            .field("topic", one.topic->info.name)
            .field("partition", one.partition)
            .field("offset", one.committed.offset)
            .field("end", one.end)
            .field("lag", one.lag)
            .field("time_ms", one.committed.time_ms)
            .end_object();
    }
    json.end_array().field("lag", behind);
}

Result<http::Response> groups(const QueueApiParts& parts, const http::Request& request) {
    const std::string& tenant = request.identity.tenant;
    const std::vector<kafka::TopicPtr> topics = parts.broker.topics(tenant);
    JsonWriter json;
    json.begin_object().key("groups").begin_array();
    for (const kafka::Groups::GroupInfo& group : parts.subscribers.list_groups(parts.groups, tenant)) {
        json.begin_object().field("name", group.name).field("state", group.state).key("members").begin_array();
        for (const kafka::Groups::MemberInfo& member : group.members)
            json.begin_object()
                .field("id", member.id)
                .field("client", member.client_id)
                .field("host", member.client_host)
                .end_object();
        json.end_array();
        write_positions(json, topics, group.name, parts.broker.offsets_of({tenant, group.name}));
        json.end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<http::Response> remove(const QueueApiParts& parts, const http::Request& request) {
    const kafka::GroupKey key{request.identity.tenant, request.path_params.at("group")};
    if (parts.subscribers.has_group(key))
        return make_error(Code::conflict, "consumer group {} has active subscribers; stop them first", key.group);
    TRY(kafka::delete_group(parts.broker, parts.groups, parts.transactions, key));
    return http::empty_response();
}

Error has_consumers(const kafka::GroupKey& key) {
    return make_error(Code::conflict, "consumer group {} has active members; stop them before changing its offsets",
                      key.group);
}

Status commit_without_members(const QueueApiParts& parts, const kafka::GroupKey& key, kafka::Broker::Offsets offsets) {
    if (parts.groups.may_commit({.group = key, .id = "", .instance = std::nullopt}) != kafka::Fault::none)
        return has_consumers(key);
    return parts.transactions.commit_offsets(key, std::move(offsets));
}

/// Where the group goes on; while it has members they say that.
Result<http::Response> set_positions(const QueueApiParts& parts, const http::Request& request) {
    const JsonView positions = TRY(JsonView::parse(request.body)).get("positions");
    const kafka::GroupKey key{request.identity.tenant, request.path_params.at("group")};
    if (auto forbidden = forbid_protected(parts, request, key.group, topics_in(positions)))
        return *std::move(forbidden);
    TRY(commit_without_members(parts, key, TRY(read_positions(parts, request, positions))));
    return http::empty_response();
}

/// The offset that a reset request selects, within what the partition has.
Result<uint64_t> reset_target(const JsonView& wanted, const kafka::Partition& partition) {
    const std::optional<int64_t> offset = wanted.get("offset").as_int();
    const std::optional<int64_t> time_ms = wanted.get("time_ms").as_int();
    const std::string to = wanted.string_or("to", "");
    const int targets = (wanted.has("to") ? 1 : 0) + (wanted.has("offset") ? 1 : 0) + (wanted.has("time_ms") ? 1 : 0);
    if (targets == 1 && to == "oldest") return partition.begin();
    if (targets == 1 && to == "newest") return std::max(partition.begin(), partition.stable_end());
    if (targets == 1 && time_ms) return TRY(kafka::find_time(partition, *time_ms, true)).offset;
    if (targets == 1 && offset && *offset >= 0)
        return std::max(partition.begin(), std::min(static_cast<uint64_t>(*offset), partition.end()));
    return make_error(Code::invalid, "exactly one target is required: to (oldest or newest), offset or time_ms");
}

Result<http::Response> reset(const QueueApiParts& parts, const http::Request& request) {
    const JsonView wanted = TRY(JsonView::parse(request.body));
    // a misspelled partition or dry_run must not reset more than was intended
    for (const std::string& name : wanted.keys())
        if (!std::set<std::string_view>{"topic", "partition", "to", "offset", "time_ms", "dry_run"}.contains(name))
            return make_error(Code::invalid, "unknown field \"{}\"", name);
    if (wanted.has("dry_run") && !wanted.get("dry_run").is_bool())
        return make_error(Code::invalid, "dry_run must be true or false");
    const kafka::GroupKey key{request.identity.tenant, request.path_params.at("group")};
    const kafka::TopicPtr topic = parts.broker.find(key.tenant, wanted.string_or("topic", ""));
    if (!topic) return make_error(Code::not_found, "topic {} not found", wanted.string_or("topic", ""));
    const int64_t only = wanted.get("partition").as_int().value_or(-1);
    if (wanted.has("partition") && (only < 0 || static_cast<uint64_t>(only) >= topic->partitions.size()))
        return make_error(Code::not_found, "{} has no partition {}", topic->info.name, wanted.get("partition").dump());
    const kafka::Broker::Offsets before = parts.broker.offsets_of(key);
    kafka::Broker::Offsets after;
    JsonWriter json;
    json.begin_object().key("positions").begin_array();
    for (uint32_t i = 0; i < topic->partitions.size(); ++i) {
        if (only >= 0 && only != i) continue;
        const auto offset = static_cast<int64_t>(TRY(reset_target(wanted, *topic->partitions[i])));
        after[{topic->info.id, i}] = {.offset = offset, .metadata = "", .time_ms = parts.broker.clock().now_ms()};
        json.begin_object().field("topic", topic->info.name).field("partition", i).field("offset", offset);
        if (const auto at = before.find({topic->info.id, i}); at != before.end())
            json.field("previous", at->second.offset);
        json.end_object();
    }
    json.end_array().end_object();
    if (!wanted.bool_or("dry_run", false)) {
        if (parts.subscribers.has_group(key)) return has_consumers(key);
        TRY(commit_without_members(parts, key, std::move(after)));
    }
    return http::json_response(json.take());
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

std::vector<std::string> topics_in(const JsonView& positions) {
    std::vector<std::string> out;
    for (size_t i = 0; i < positions.size(); ++i)
        out.push_back(positions.at(i).string_or("topic", ""));
    return out;
}

std::optional<http::Response> forbid_protected(const QueueApiParts& parts,
                                               const http::Request& request,
                                               const std::string& group,
                                               const std::vector<std::string>& topics) {
    if (http::may(request.identity, "queue.manage")) return std::nullopt;
    for (const std::string& topic : topics)
        if (kafka::is_ingestion_offset(parts.broker.config(), {request.identity.tenant, group}, topic))
            return http::error_response(
                403, "forbidden",
                fmt::format("consumer group {} ingests topic {}; changing its offsets requires edit permission", group,
                            topic));
    return std::nullopt;
}

Result<kafka::Broker::Offsets> read_positions(const QueueApiParts& parts,
                                              const http::Request& request,
                                              const JsonView& positions) {
    if (!positions.is_array())
        return make_error(Code::invalid, "positions is required: an array of objects with topic, partition and offset");
    kafka::Broker::Offsets out;
    for (size_t i = 0; i < positions.size(); ++i) {
        const JsonView at = positions.at(i);
        const std::string name = at.string_or("topic", "");
        const kafka::TopicPtr topic = parts.broker.find(request.identity.tenant, name);
        const JsonView given = at.get("partition");
        const std::optional<int64_t> number =
            given.is_null() || given.as_double() == 0.0 ? 0 : parse_int(given.as_string().value_or(given.dump()));
        if (!number) return make_error(Code::invalid, "position {}: partition must be an integer", i);
        const int64_t partition = *number;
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
    rows.push_back({"DELETE", "/api/v1/belfry/queue/groups/:group", "queue.manage", remove});
    rows.push_back(
        {"POST", "/api/v1/belfry/queue/groups/:group/positions", "queue.consume", set_positions, {.plain_body = true}});
    rows.push_back({"POST", "/api/v1/belfry/queue/groups/:group/reset", "queue.manage", reset, {.plain_body = true}});
    rows.push_back({"GET", "/api/v1/belfry/queue/transactions", http::Access::read, transactions});
}

}  // namespace belfry::api
