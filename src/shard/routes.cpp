#include "shard/routes.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "http/route_table.h"
#include "shard/shard_node.h"

namespace belfry::shard {
namespace {

struct ShardRouteParts {
    ShardNode* node;
    const Clock& clock;
};

std::string_view state_of(const ShardNode::ShardFacts& shard) {
    if (shard.owner && shard.owner->report.is_open) return "serving";
    if (shard.reader && shard.reader->report.is_open && (!shard.owner || shard.owner->report.error.empty()))
        return "moving";
    if (!shard.owner) return "unassigned";
    return shard.owner->report.error.empty() ? "opening" : "failed";
}

void write_shard(JsonWriter& json, const ShardNode::ShardFacts& shard, int64_t now_ms) {
    json.field("state", state_of(shard));
    if (shard.reader) {
        const ShardReport& reader = shard.reader->report;
        json.key("reader")
            .begin_object()
            .field("node", uint64_t{shard.reader->node})
            .field("name", shard.reader->node_name);
        json.field("state", reader.is_open ? "serving" : reader.error.empty() ? "opening" : "failed");
        json.field("error", reader.error).end_object();
    }
    if (!shard.owner) return;
    const ShardReport& report = shard.owner->report;
    json.field("node", uint64_t{shard.owner->node}).field("owner", shard.owner->node_name).field("error", report.error);
    if (report.epoch == 0) return;
    json.field("epoch", report.epoch).field("offset", report.offset).field("stored_bytes", report.stored_bytes);
    json.field("checkpoint_offset", report.checkpoint_offset).field("cached_bytes", report.cached_bytes);
    if (report.checkpoint_ms != 0) json.field("checkpoint_age_ms", std::max<int64_t>(now_ms - report.checkpoint_ms, 0));
    if (shard.end_offset && report.is_open)
        json.field("lag_records", std::max<int64_t>(*shard.end_offset - report.offset, 0));
}

Result<http::Response> get_shards(const ShardRouteParts& parts, const http::Request& /*request*/) {
    const ShardNode::Facts facts = parts.node != nullptr ? parts.node->facts(true) : ShardNode::Facts();
    JsonWriter json;
    json.begin_object().field("enabled", parts.node != nullptr).field("single_replica", facts.has_single_replica);
    if (facts.adoption) {
        json.field("adoption", facts.adoption->stage_name()).key("adopted").begin_object();
        write_shard(json, facts.adopted, parts.clock.now_ms());
        json.end_object();
    }
    json.key("problems").begin_array();
    for (const api::ProblemFacts& problem : facts.problems)
        json.string(problem.sentence);
    json.end_array().key("shards").begin_array();
    for (size_t shard = 0; shard < facts.shards.size(); ++shard) {
        write_shard(json.begin_object().field("shard", uint64_t{shard}), facts.shards[shard], parts.clock.now_ms());
        json.end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

Result<http::Response> post_adoption(const ShardRouteParts& parts, const http::Request& request) {
    if (parts.node == nullptr)
        return make_error(Code::invalid, "sharded mode is off; add the [shards] section and restart first");
    const std::string deletes = lower(request.param("delete_local").value_or("false"));
    if (deletes != "true" && deletes != "false") return make_error(Code::invalid, "delete_local must be true or false");
    TRY(parts.node->adopt(deletes == "true"));
    return get_shards(parts, request);
}

Result<http::Response> post_checkpoint(const ShardRouteParts& parts, const http::Request& request) {
    if (parts.node == nullptr) return make_error(Code::invalid, "sharded mode is off");
    TRY(parts.node->checkpoint_all());
    return get_shards(parts, request);
}

Result<http::Response> get_object(const ShardRouteParts& parts, const http::Request& request) {
    if (parts.node == nullptr) return make_error(Code::invalid, "sharded mode is off");
    const std::string key(request.param("key").value_or(""));
    if (!is_shard_object_key(key)) return make_error(Code::invalid, "key must name an object below shards/");
    s3::ByteRange range;
    if (request.param("offset") || request.param("bytes")) {
        const std::optional<int64_t> offset = parse_int(request.param("offset").value_or("0"));
        const int64_t bytes = parse_int(request.param("bytes").value_or("")).value_or(0);
        if (offset.value_or(-1) < 0 || bytes <= 0)
            return make_error(Code::invalid, "bytes must be a positive integer, and offset must not be negative");
        range = {static_cast<uint64_t>(*offset), static_cast<uint64_t>(bytes)};
    }
    std::string content = TRY(parts.node->read_object(key, range));
    return http::Response{.content_type = "application/octet-stream", .body = std::move(content)};
}

}  // namespace

void add_shard_routes(http::Router& router, ShardNode* node, const Clock& clock) {
    http::add_routes<ShardRouteParts>(
        router, {node, clock},
        {{"GET", std::string(SHARDS_PATH), "server.manage", get_shards, {.allows_stale_credentials = true}},
         {"POST", std::string(SHARDS_PATH) + "/checkpoint", "server.manage", post_checkpoint},
         {"GET", std::string(SHARDS_PATH) + "/object", "server.manage", get_object},
         {"POST", std::string(SHARDS_PATH) + "/adopt", "server.manage", post_adoption}});
}

}  // namespace belfry::shard
