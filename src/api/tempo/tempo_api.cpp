#include "api/tempo/tempo_api.h"

#include "api/otlp_json.h"
#include "api/tempo/mcp.h"
#include "api/tempo/messages.h"
#include "api/tempo/streaming.h"
#include "api/tempo/trace_part.h"
#include "api/trace_memory.h"
#include "api/unique_span_ids.h"
#include "base/build_info.h"
#include "codec/otlp_spans.h"
#include "codec/protobuf.h"
#include "http/route_table.h"

namespace belfry::api {
namespace {

using Answer = Result<http::Response>;

Answer echo(const TraceApiParts&, const http::Request&) {
    http::Response out;
    out.content_type = "text/plain; charset=utf-8";
    out.body = "echo";
    return out;
}

/// The Tempo whose API this is: Grafana switches features by it.
Answer build_info(const TraceApiParts&, const http::Request&) {
    JsonWriter json;
    json.begin_object().field("version", "2.9.0").field("revision", emulated_revision());
    json.field("branch", "").field("buildDate", "").field("goVersion", "").end_object();
    return http::json_response(json.take());
}

/// The trace alone, whose list JSON calls `batches`.
Answer first_trace(const TraceApiParts& parts, const http::Request& request) {
    http::Response out;
    TRY(with_trace(parts, request, request.path_params.at("id"),
                   [&](const model::SpanBatch& stored, query::Budget& budget) {
                       model::SpanBatch copy;
                       const model::SpanBatch& trace = with_unique_span_ids(stored, copy);
                       return api::charge_serialization(budget, trace, [&] {
                           if (accepts_protobuf(request)) {
                               codec::encode_otlp_spans(trace, out.body);
                               out.content_type = "application/protobuf";
                               return out.body.size();
                           }
                           JsonWriter json;
                           json.begin_object().key("batches").begin_array();
                           append_resource_spans(json, trace, OtlpJson::tempo);
                           json.end_array().end_object();
                           out = http::json_response(json.take());
                           return out.body.size();
                       });
                   }));
    return out;
}

/// The trace, or a part of it, in a message that says which: 1 trace, 3 status (1: a part).
Answer second_trace(const TraceApiParts& parts, const http::Request& request) {
    http::Response out;
    TRY(with_trace(parts, request, request.path_params.at("id"),
                   [&](const model::SpanBatch& stored, query::Budget& budget) -> Status {
                       model::SpanBatch copy;
                       const model::SpanBatch& whole = with_unique_span_ids(stored, copy);
                       const model::SpanBatch trace = TRY(tempo::wanted_part(request, whole, budget));
                       const bool is_part = trace.spans.size() < whole.spans.size();
                       return api::charge_serialization(budget, trace, [&] {
                           if (accepts_protobuf(request)) {
                               std::string message;
                               codec::encode_otlp_spans(trace, message);
                               codec::ProtoWriter writer(out.body);
                               writer.bytes(1, message);
                               if (is_part) writer.varint(3, 1);
                               out.content_type = "application/protobuf";
                               return out.body.size();
                           }
                           JsonWriter json;
                           json.begin_object().key("trace").begin_object().key("resourceSpans").begin_array();
                           append_resource_spans(json, trace, OtlpJson::tempo);
                           json.end_array().end_object();
                           if (is_part) json.field("status", "PARTIAL");
                           json.end_object();
                           out = http::json_response(json.take());
                           return out.body.size();
                       });
                   }));
    return out;
}

/// As JSON, or as protobuf for those who accept it.
auto either(const tempo::Answer& answer) {
    return [&answer](const TraceApiParts& parts, const http::Request& request) -> Answer {
        if (!accepts_protobuf(request)) return answer.make(parts, request);
        http::Response out;
        out.content_type = "application/protobuf";
        out.body = TRY(encoded(answer, parts, request));
        return out;
    };
}

/// Grafana does not escape the slashes of a tag such as `resource.app.kubernetes.io/name`.
auto with_slashes(const tempo::Answer& answer) {
    return [&answer](const TraceApiParts& parts, const http::Request& request) -> Answer {
        constexpr std::string_view SUFFIX = "/values";
        const std::string& rest = request.path_params.at("rest");
        if (!rest.ends_with(SUFFIX)) return make_error(Code::not_found, "unknown path: {}", request.path);
        http::Request with_tag = request;
        with_tag.path_params["tag"] = rest.substr(0, rest.size() - SUFFIX.size());
        return either(answer)(parts, with_tag);
    };
}

}  // namespace

bool accepts_protobuf(const http::Request& request) {
    return request.header("accept").find("protobuf") != std::string_view::npos;
}

http::Response tempo_trace(const TraceApiParts& parts, const http::Request& request) {
    return or_sentence(first_trace(parts, request));
}

void add_tempo_routes(http::Router& router, const TraceApiParts& parts) {
    using http::Access;
    const http::RouteTable<TraceApiParts> rows = {
        {"GET", "/api/echo", Access::read, echo},
        {"GET", "/api/status/buildinfo", Access::read, build_info},
        {"GET", "/api/v2/traces/:id", Access::read, second_trace, {.warnings = http::WarningField::tempo_status}},
        {"GET", "/api/search", Access::read, either(tempo::SEARCH)},
        {"GET",
         "/api/metrics/query_range",
         Access::read,
         either(tempo::QUERY_RANGE),
         {.warnings = http::WarningField::tempo_status}},
        {"GET",
         "/api/metrics/query",
         Access::read,
         either(tempo::QUERY_INSTANT),
         {.warnings = http::WarningField::tempo_status}},
        {"GET", "/api/search/tags", Access::read, either(tempo::TAGS)},
        {"GET", "/api/search/tag/:tag/values", Access::read, either(tempo::TAG_VALUES)},
        {"GET", "/api/v2/search/tags", Access::read, either(tempo::SCOPED_TAGS)},
        {"GET", "/api/v2/search/tag/:tag/values", Access::read, either(tempo::TYPED_TAG_VALUES)},
        {"GET", "/api/search/tag/*rest", Access::read, with_slashes(tempo::TAG_VALUES)},
        {"GET", "/api/v2/search/tag/*rest", Access::read, with_slashes(tempo::TYPED_TAG_VALUES)},
        {"POST", "/api/mcp", Access::read, tempo::mcp, {.plain_body = true}},
    };
    http::add_routes(router, parts, rows,
                     {.also_below = "/tempo", .refuse = [](const Error& error) { return or_sentence(error); }});
    const http::RouteTable<TraceApiParts> below_tempo = {
        {"GET", "/tempo/api/traces/:id", Access::read, tempo_trace},
    };
    http::add_routes(router, parts, below_tempo);
    tempo::add_streaming_querier(router, parts);
}

}  // namespace belfry::api
