#include "shard/routes.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "base/plural.h"
#include "http/route_table.h"
#include "shard/shard_node.h"

#include <set>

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

void add_shard_status(const ShardNode& node, api::StatusFacts& out) {
    ShardNode::Facts facts = node.facts(false);
    if (facts.adoption && facts.adoption->stage != Adoption::Stage::uploading) facts.shards.push_back(facts.adopted);
    size_t unavailable = 0;
    size_t failing = 0;
    size_t failing_readers = 0;
    uint64_t bytes = 0;
    std::set<std::string> lossy_destinations;
    for (const ShardNode::ShardFacts& shard : facts.shards) {
        const bool has_stopped = shard.owner && shard.owner->report.stage == ShardStage::stopped;
        const bool is_read = shard.reader && shard.reader->report.is_open && !has_stopped;
        if (!is_read && (!shard.owner || !shard.owner->report.is_open))
            ++unavailable;
        else if (shard.owner && !shard.owner->report.error.empty())
            ++failing;
        if (shard.reader && !shard.reader->report.error.empty()) ++failing_readers;
        if (!shard.owner) continue;
        bytes += shard.owner->report.stored_bytes;
        for (const DestinationReport& destination : shard.owner->report.destinations)
            if (destination.has_recent_loss) lossy_destinations.insert(destination.consumer);
    }
    const auto report = [&](bool is_error, const std::string& what) {
        out.problems.push_back({is_error, what + "; see `belfry shards status`.", model::HealthCheck::shards});
    };
    if (unavailable > 0)
        report(true, fmt::format("Queries fail because of {}", plural(unavailable, "unavailable shard")));
    if (failing > 0)
        report(true, fmt::format("Storage, ingestion or forwarding is failing in {}", plural(failing, "shard")));
    if (failing_readers > 0)
        report(false, fmt::format("The standby of {} is failing", plural(failing_readers, "shard")));
    for (const std::string& sentence : facts.unfit_nodes)
        report(true, sentence);
    if (facts.problems.size() > facts.unfit_nodes.size())
        report(facts.problems.front().is_error,
               "The shards' Kafka topic, their bucket or a connection to them has a problem");
    if (std::string problem = node.span_metric_feed().problem(); !problem.empty())
        out.problems.push_back({true, std::move(problem), model::HealthCheck::shards});
    // A shard error would hide a warning. The error of another health check must not make this one fail.
    const auto is_shard_error = [](const api::ProblemFacts& problem) {
        return problem.is_error && problem.check == model::HealthCheck::shards;
    };
    if (facts.has_ingestion_gap)
        out.problems.push_back(
            {std::ranges::any_of(out.problems, is_shard_error),
             "Ingestion was blocked, so for some minutes alarms neither resolve nor fire on missing data.",
             model::HealthCheck::shards});
    for (const std::string& name : lossy_destinations)
        out.problems.push_back(
            {.sentence =
                 fmt::format("Some data of \"{}\" was discarded in the last hour; see the logs of the nodes.", name),
             .check = model::HealthCheck::shards,
             .alerts = true});
    out.stores.push_back(
        {.id = "shards",
         .title = "Shards",
         .bytes = bytes,
         .kept = "as above",
         .detail = fmt::format("{} in the bucket, on all nodes together", plural(facts.shards.size(), "shard"))});
}

}  // namespace belfry::shard
