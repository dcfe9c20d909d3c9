#include "ingest/haystack/listener.h"

#include "codec/lenient_json.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "http/route_table.h"
#include "ingest/haystack/decode.h"
#include "ingest/traces/span_answer.h"

namespace belfry::ingest::haystack {
namespace {

Status decode(std::string_view body, bool json, SpanBuilder& to) {
    if (body.size() > BODY_BYTES_MAX)
        return make_error(Code::too_large, "span has {} bytes, limit {}", body.size(), BODY_BYTES_MAX);
    return json ? decode_json(TRY(codec::parse_lenient_json(body)), to) : decode_span(body, to);
}

Status take(
    std::string_view body, bool json, const http::Request& request, const SpanSink& sink, ReceiverStats& stats) {
    SpanBuilder builder;
    if (Status decoded = decode(body, json, builder); !decoded.ok())
        return report_request(std::move(decoded).error(), stats);
    return store_spans(builder, sink, request, stats);
}

struct Parts {
    SpanSink sink;
    ReceiverStats& stats;
};

http::Response take_span(const Parts& parts, const http::Request& request) {
    const bool json = request.header("content-type").starts_with("application/json");
    http::Response out = answer_spans(take(request.body, json, request, parts.sink, parts.stats));
    if (out.status == 202) out.status = 200;  // as Haystack's collector
    return out;
}

/// DispatchResult: 1 code (0 success, 1 unknown error, 2 rate limit), 2 error_message. Clients look here and not at the
/// status of gRPC.
http::GrpcReply dispatch_result(const Status& stored) {
    http::GrpcReply out;
    if (stored.ok()) return out;
    codec::ProtoWriter writer(out.body);
    const Code code = stored.error().code;
    writer.varint(1, may_pass(code) || code == Code::exhausted ? 2 : 1);
    writer.bytes(2, stored.error().message);
    return out;
}

}  // namespace

void register_routes(http::Router& router,
                     const SpanSink& sink,
                     ReceiverStats& stats,
                     const codec::DecompressLimits& limits) {
    const http::RouteTable<Parts> rows = {
        {"POST", "/span", http::Access::ingest, take_span, {.plain_body = true}},
    };
    http::add_routes(router, {sink, stats}, rows);
    http::add_grpc_method(
        router, "/SpanAgent/dispatch", http::Access::ingest,
        [sink, &stats](const http::Request& request, std::string_view message) {
            return dispatch_result(take(message, false, request, sink, stats));
        },
        {.message_bytes_max = limits.bytes_max, .ratio_max = limits.ratio_max, .body_bytes_max = BODY_BYTES_MAX});
}

}  // namespace belfry::ingest::haystack
