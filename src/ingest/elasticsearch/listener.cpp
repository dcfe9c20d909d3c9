#include "ingest/elasticsearch/listener.h"

#include "http/route_table.h"
#include "ingest/elasticsearch/decode.h"
#include "ingest/elasticsearch/settings.h"
#include "ingest/logs/line_answer.h"

namespace belfry::ingest::elasticsearch {
namespace {

constexpr uint64_t DEFINITION_BYTES_MAX = 4 << 20;  // Filebeat's template has the fields of all its modules

struct Parts {
    const Clock& clock;
    LogSink& sink;
    ReceiverStats& stats;
};

/// Clients refuse to talk to what does not say that it is Elasticsearch.
http::Response answer(std::string body) {
    http::Response out = http::json_response(std::move(body));
    out.set_header("X-Elastic-Product", "Elasticsearch");
    return out;
}

http::Response error_answer(int status, std::string_view type, std::string_view reason) {
    JsonWriter json;
    json.begin_object().key("error").begin_object().field("type", type).field("reason", reason).end_object();
    http::Response out = answer(json.field("status", status).end_object().take());
    out.status = status;
    return out;
}

http::Response reject_definition(const Parts& parts, std::string_view reason) {
    parts.stats.refused("parameter", 1, reason, "");
    return error_answer(400, "illegal_argument_exception", reason);
}

Result<RecordFields> read_write_options(const http::Request& request) {
    TRY(check_pipeline(request.query.get("pipeline").value_or("")));
    return RecordFields::of(request);
}

std::string describe(const std::vector<Item>& items, int64_t took_ms) {
    JsonWriter json;
    const bool errors = std::any_of(items.begin(), items.end(), [](const Item& item) { return item.status >= 400; });
    json.begin_object().field("took", took_ms).field("errors", errors).key("items").begin_array();
    for (const Item& item : items) {
        json.begin_object().key(item.action).begin_object();
        json.field("_index", item.index).field("status", item.status);
        if (!item.reason.empty())
            json.key("error")
                .begin_object()
                .field("type", "illegal_argument_exception")
                .field("reason", item.reason)
                .end_object();
        json.end_object().end_object();
    }
    return json.end_array().end_object().take();
}

http::Response take_bulk(const Parts& parts, const http::Request& request) {
    const int64_t begin_ms = parts.clock.monotonic_ms();
    const Result<RecordFields> fields = read_write_options(request);
    if (!fields.ok()) return refuse_lines(fields.error(), parts.stats);
    const auto index = request.path_params.find("index");
    LineBuilder lines = parts.sink.begin(request.identity.tenant);
    const Result<std::vector<Item>> items = decode_bulk(
        request.body, index == request.path_params.end() ? "" : index->second, *fields, lines, retry_part(request));
    if (!items.ok()) return refuse_lines(items.error(), parts.stats);
    for (const Item& item : *items)
        if (item.status >= 400) parts.stats.refused("malformed", 1, item.reason, item.action);
    const Result<LineOutcome> written = parts.sink.write(std::move(lines));
    if (!written.ok()) return refuse_lines(written.error(), parts.stats);
    parts.stats.accepted(written->accepted - written->duplicates, request.body.size(), request.remote_address);
    return answer(describe(*items, parts.clock.monotonic_ms() - begin_ms));
}

/// One record by itself: `index()` of Elasticsearch's clients.
http::Response take_document(const Parts& parts, const http::Request& request) {
    const Result<RecordFields> fields = read_write_options(request);
    if (!fields.ok()) return refuse_lines(fields.error(), parts.stats);
    const Result<JsonView> record = parse_record(request.body);
    if (!record.ok() || !record->is_object())
        return refuse_lines(make_error(Code::invalid, "the document is not a JSON object"), parts.stats);
    LineBuilder lines = parts.sink.begin(request.identity.tenant);
    const auto id = request.path_params.find("id");
    lines.detect_retries(LineBuilder::Retries::by_timestamps,
                         retry_part(request, id == request.path_params.end() ? 0 : hash64(id->second)));
    RecordReader(*fields, lines).add(*record);
    lines.add_label(INDEX_FIELD, lines.keep(request.path_params.at("index")));
    http::Response stored = store_lines(parts.sink, std::move(lines), request, parts.stats);
    if (stored.status >= 300) return stored;
    JsonWriter json;
    json.begin_object().field("_index", request.path_params.at("index")).field("_id", "belfry").field("_version", 1);
    http::Response out = answer(json.field("result", "created").end_object().take());
    out.status = 201;
    return out;
}

/// A version whose clients send what is read here.
http::Response tell_version(const Parts&, const http::Request&) {
    return answer(R"({"name":"belfry","cluster_name":"belfry","cluster_uuid":"belfry","version":{"number":"8.17.0",)"
                  R"("build_flavor":"default","minimum_wire_compatibility_version":"7.17.0",)"
                  R"("minimum_index_compatibility_version":"7.0.0"},"tagline":"You Know, for Search"})");
}
http::Response tell_license(const Parts&, const http::Request&) {
    return answer(R"({"license":{"uid":"belfry","type":"basic","status":"active"}})");
}
http::Response tell_health(const Parts&, const http::Request&) {
    return answer(R"({"cluster_name":"belfry","status":"green","timed_out":false,"number_of_nodes":1,)"
                  R"("number_of_data_nodes":1,"unassigned_shards":0})");
}
http::Response tell_features(const Parts&, const http::Request&) {
    return answer(R"({"license":{"uid":"belfry","type":"basic","mode":"basic","status":"active"},)"
                  R"("features":{"ilm":{"available":false,"enabled":false}}})");
}
/// Without nodes, a client that discovers them keeps the address that it was given.
http::Response tell_nodes(const Parts&, const http::Request&) {
    return answer(R"({"_nodes":{"total":0,"successful":0,"failed":0},"cluster_name":"belfry","nodes":{}})");
}
Status check_definition_body(const http::Request& request) {
    if (request.body.find_first_not_of(" \t\r\n") == std::string::npos) return {};
    return check_definition(TRY(JsonView::parse(request.body)));
}
/// Every index exists. Names with a leading underscore are APIs that Belfry does not have.
http::Response acknowledge_index(const Parts& parts, const http::Request& request) {
    const std::string& index = request.path_params.at("index");
    if (index.starts_with('_'))
        return http::error_response(make_error(Code::not_found, "the Elasticsearch API {} is not supported", index));
    if (const Status checked = check_definition_body(request); !checked.ok())
        return reject_definition(parts, checked.error().message);
    JsonWriter json;
    json.begin_object();
    if (request.method == "PUT")
        json.field("acknowledged", true).field("shards_acknowledged", true).field("index", index);
    else
        json.key(index).raw(R"({"aliases":{},"mappings":{},"settings":{}})");
    return answer(json.end_object().take());
}
/// Acknowledged lines are already searchable.
http::Response acknowledge_refresh(const Parts&, const http::Request&) {
    return answer(R"({"_shards":{"total":1,"successful":1,"failed":0}})");
}
/// Shippers send nothing until their template and policy are accepted. Mappings, shards and rollover decide only how
/// Elasticsearch lays out its indexes.
http::Response acknowledge_layout(const Parts& parts, const http::Request& request) {
    const std::string& rest = request.path_params.at("rest");
    const bool is_operation =
        request.path.ends_with("/_ilm/" + rest) ? !rest.starts_with("policy/") : rest.starts_with('_');
    if (is_operation) return reject_definition(parts, "this Elasticsearch API is not supported");
    if (const Status checked = check_definition_body(request); !checked.ok())
        return reject_definition(parts, checked.error().message);
    return answer(R"({"acknowledged":true})");
}
/// A shipper uploads only what does not exist, and only what it uploads can be checked.
http::Response tell_missing(const Parts&, const http::Request&) {
    return error_answer(404, "resource_not_found_exception", "templates, policies and pipelines are not stored");
}
/// Every data stream exists.
http::Response tell_data_stream(const Parts&, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("data_streams").begin_array().begin_object().field("name", request.path_params.at("rest"));
    return answer(json.end_object().end_array().end_object().take());
}
/// Beats upload a module's pipeline unless it exists.
http::Response tell_pipeline(const Parts& parts, const http::Request& request) {
    const std::string_view name = std::string_view(request.path).substr(request.path.rfind('/') + 1);
    if (!is_module_pipeline(name)) return tell_missing(parts, request);
    JsonWriter json;
    return answer(json.begin_object().key(name).raw(R"({"processors":[]})").end_object().take());
}
http::Response reject_pipeline(const Parts& parts, const http::Request&) {
    return reject_definition(parts,
                             "ingest pipelines are not supported; process the documents in the shipper, or remove "
                             "fields with the query parameter ignore_fields");
}

}  // namespace

void register_routes(http::Router& router, const Clock& clock, LogSink& sink, ReceiverStats& stats) {
    using http::Access;
    const http::RouteOptions definition{.plain_body = true, .body_bytes_max = DEFINITION_BYTES_MAX};
    http::RouteTable<Parts> rows;
    for (const std::string below : {"", "/elasticsearch", "/insert/elasticsearch"}) {
        for (const char* path : {"/_bulk", "/:index/_bulk"})
            rows.push_back({"POST PUT", below + path, Access::ingest, take_bulk, {.plain_body = true}});
        if (below.empty()) continue;  // where the pages are
        rows.push_back({"POST PUT", below + "/:index/_doc/_bulk", Access::ingest, take_bulk, {.plain_body = true}});
        rows.push_back({"GET", below + "/_cluster/health", Access::ingest, tell_health});
        rows.push_back({"GET", below + "/_xpack", Access::ingest, tell_features});
        for (const char* path : {"/_nodes", "/_nodes/*rest"})
            rows.push_back({"GET", below + path, Access::ingest, tell_nodes});
        for (const char* path : {"/_refresh", "/:index/_refresh"})
            rows.push_back({"GET POST", below + path, Access::ingest, acknowledge_refresh, {.plain_body = true}});
        rows.push_back({"GET PUT", below + "/:index", Access::ingest, acknowledge_index, definition});
        for (const char* path : {"/:index/_doc", "/:index/_doc/:id", "/:index/_create/:id"})
            rows.push_back({"POST PUT", below + path, Access::ingest, take_document, {.plain_body = true}});
        rows.push_back({"GET", below, Access::open, tell_version});
        rows.push_back({"GET", below + "/", Access::open, tell_version});
        rows.push_back({"GET", below + "/_license", Access::open, tell_license});
        for (const char* path :
             {"/_ilm/*rest", "/_index_template/*rest", "/_template/*rest", "/_component_template/*rest"}) {
            rows.push_back({"GET", below + path, Access::ingest, tell_missing});
            rows.push_back({"PUT POST", below + path, Access::ingest, acknowledge_layout, definition});
        }
        rows.push_back({"GET", below + "/_data_stream/*rest", Access::ingest, tell_data_stream});
        rows.push_back({"PUT POST", below + "/_data_stream/*rest", Access::ingest, acknowledge_layout, definition});
        rows.push_back({"GET", below + "/_ingest/*rest", Access::ingest, tell_pipeline});
        rows.push_back({"PUT POST", below + "/_ingest/*rest", Access::ingest, reject_pipeline, definition});
    }
    http::add_routes(router, {clock, sink, stats}, rows);
}

}  // namespace belfry::ingest::elasticsearch
