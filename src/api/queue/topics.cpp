#include "api/queue/queue_api.h"
#include "api/queue/record_json.h"
#include "api/request_fields.h"
#include "base/json.h"
#include "kafka/topic_settings.h"

namespace belfry::api {
namespace {

constexpr std::string_view ROOT = "/api/v1/belfry/queue/topics";

void write_topic(JsonWriter& json, const kafka::Topic& topic, const kafka::KafkaConfig& config) {
    json.begin_object().field("name", topic.info.name).field("read_only", topic.is_own);
    json.key("partitions").begin_array();
    for (const auto& partition : topic.partitions)
        json.begin_object()
            .field("begin", partition->begin())
            .field("end", partition->end())
            .field("committed_end", partition->stable_end())
            .end_object();
    json.end_array().key("settings").begin_object();
    for (const kafka::TopicSetting& setting : kafka::settings_of(topic.info, config))
        json.field(setting.name, setting.value);
    json.end_object().end_object();
}

Result<http::Response> list(const QueueApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("topics").begin_array();
    for (const kafka::TopicPtr& topic : parts.broker.topics(request.identity.tenant))
        write_topic(json, *topic, parts.broker.config());
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<http::Response> show(const QueueApiParts& parts, const http::Request& request) {
    JsonWriter json;
    write_topic(json, *TRY(topic_of(parts, request)), parts.broker.config());
    return http::json_response(json.take());
}

std::map<std::string, std::string, std::less<>> settings_from(const JsonView& json) {
    std::map<std::string, std::string, std::less<>> out;
    for (const std::string& name : json.keys()) {
        const JsonView value = json.get(name);
        out[name] = value.as_string().value_or(value.dump());
    }
    return out;
}

Result<http::Response> make(const QueueApiParts& parts, const http::Request& request) {
    Warnings warnings;
    const JsonView json = TRY(parse_body(
        request.body,
        {{"name", FieldType::string}, {"partitions", FieldType::integer}, {"settings", FieldType::object}}, warnings));
    const int64_t partitions = json.int_or("partitions", parts.broker.config().partitions);
    if (partitions < 1 || partitions > UINT32_MAX) return make_error(Code::invalid, "partitions must be at least 1");
    const kafka::TopicPtr made =
        TRY(parts.partition_quota.make_topic({.tenant = request.identity.tenant,
                                              .name = json.string_or("name", ""),
                                              .partitions = static_cast<uint32_t>(partitions),
                                              .settings = settings_from(json.get("settings"))}));
    JsonWriter out;
    write_topic(out, *made, parts.broker.config());
    return with_field_warnings(http::json_response(out.take()), warnings);
}

Result<http::Response> remove(const QueueApiParts& parts, const http::Request& request) {
    TRY(parts.broker.remove_topic(request.identity.tenant, request.path_params.at("topic")));
    return http::empty_response();
}

}  // namespace

Result<kafka::TopicPtr> topic_of(const QueueApiParts& parts, const http::Request& request) {
    const std::string& name = request.path_params.at("topic");
    kafka::TopicPtr topic = parts.broker.find(request.identity.tenant, name);
    if (!topic) return make_error(Code::not_found, "topic {} not found", name);
    return topic;
}

void add_topic_rows(http::RouteTable<QueueApiParts>& rows) {
    const std::string root(ROOT);
    rows.push_back({"GET", root, http::Access::read, list});
    rows.push_back({"POST", root, http::Access::ingest, make});
    rows.push_back({"GET", root + "/:topic", http::Access::read, show});
    rows.push_back({"DELETE", root + "/:topic", "queue.manage", remove});
}

void add_queue_routes(http::Router& router, const QueueApiParts& parts) {
    http::RouteTable<QueueApiParts> rows;
    add_topic_rows(rows);
    add_record_rows(rows);
    add_group_rows(rows);
    add_transaction_rows(rows);
    add_written_rows(rows);
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
