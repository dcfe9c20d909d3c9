#include "ingest/zipkin/listener.h"

#include "codec/lenient_json.h"
#include "http/route_table.h"
#include "ingest/traces/span_answer.h"
#include "ingest/zipkin/decode.h"
#include "ingest/zipkin/decode_binary.h"

namespace belfry::ingest::zipkin {
namespace {

struct Version {
    std::string_view path;
    Status (*json)(const JsonView& spans, SpanBuilder& to);
    std::string_view binary_type;  // content type
    Status (*binary)(std::string_view body, SpanBuilder& to);
};
constexpr Version VERSIONS[] = {
    {"/api/v2/spans", &decode_v2, "application/x-protobuf", &decode_v2_protobuf},
    {"/api/v1/spans", &decode_v1, "application/x-thrift", &decode_v1_thrift},
};

Status decode(const Version& version, std::string_view type, std::string_view body, SpanBuilder& to) {
    if (body.size() > BODY_BYTES_MAX)
        return make_error(Code::too_large, "body has {} bytes, limit {}; send fewer spans per request", body.size(),
                          BODY_BYTES_MAX);
    if (type.starts_with(version.binary_type)) return version.binary(body, to);
    return version.json(TRY(codec::parse_lenient_json(body)), to);
}

struct Parts {
    SpanSink sink;
    ReceiverStats& stats;
};

http::Response take(const Version& version, const Parts& parts, const http::Request& request) {
    const std::string_view type = request.header("content-type");
    if (type.starts_with("application/x-") && !type.starts_with(version.binary_type)) {
        const std::string message =
            fmt::format("{} accepts application/json and {}", version.path, version.binary_type);
        parts.stats.refused("content_type", 1, message, "");
        return text_answer(415, message);
    }
    if (request.body.empty()) return http::empty_response(202);
    SpanBuilder builder;
    if (Status decoded = decode(version, type, request.body, builder); !decoded.ok())
        return answer_spans(report_request(std::move(decoded).error(), parts.stats));
    return answer_spans(store_spans(builder, parts.sink, request, parts.stats));
}

}  // namespace

void register_routes(http::Router& router, const SpanSink& sink, ReceiverStats& stats) {
    http::RouteTable<Parts> rows;
    for (const Version& version : VERSIONS) {
        const auto handler = [&version](const Parts& parts, const http::Request& request) {
            return take(version, parts, request);
        };
        rows.push_back({"POST", std::string(version.path), http::Access::ingest, handler, {.plain_body = true}});
    }
    http::add_routes(router, {sink, stats}, rows);
}

}  // namespace belfry::ingest::zipkin
