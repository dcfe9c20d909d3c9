#include "ingest/jaeger/listener.h"

#include "base/json.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "http/route_table.h"
#include "ingest/jaeger/decode.h"
#include "ingest/jaeger/decode_protobuf.h"
#include "ingest/traces/span_answer.h"

namespace belfry::ingest::jaeger {
namespace {

using Decode = Status (*)(std::string_view body, SpanBuilder& to);

Status take(
    Decode decode, std::string_view body, const http::Request& request, const SpanSink& sink, ReceiverStats& stats) {
    if (body.size() > BODY_BYTES_MAX)
        return report_request(make_error(Code::too_large, "body has {} bytes, limit {}; send fewer spans per request",
                                         body.size(), BODY_BYTES_MAX),
                              stats);
    SpanBuilder builder;
    if (Status decoded = decode(body, builder); !decoded.ok()) return report_request(std::move(decoded).error(), stats);
    return store_spans(builder, sink, request, stats);
}

struct Parts {
    SpanSink sink;
    ReceiverStats& stats;
};

http::Response take_thrift(const Parts& parts, const http::Request& request) {
    const std::string_view type = request.header("content-type");
    if (!type.starts_with("application/x-thrift") && !type.starts_with("application/vnd.apache.thrift.binary")) {
        const std::string message = "the content type must be application/x-thrift";
        parts.stats.refused("content_type", 1, message, "");
        return text_answer(415, message);
    }
    return answer_spans(take(&decode_batch, request.body, request, parts.sink, parts.stats));
}

}  // namespace

void register_routes(http::Router& router,
                     const SpanSink& sink,
                     ReceiverStats& stats,
                     const codec::DecompressLimits& limits) {
    const http::RouteTable<Parts> rows = {
        {"POST", "/api/traces", http::Access::ingest, take_thrift, {.plain_body = true}},
    };
    http::add_routes(router, {sink, stats}, rows);
    http::add_grpc_method(
        router, "/jaeger.api_v2.CollectorService/PostSpans", http::Access::ingest,
        [sink, &stats](const http::Request& request, std::string_view message) {
            return answer_span_call(take(&decode_post_spans, message, request, sink, stats));
        },
        {.message_bytes_max = limits.bytes_max, .ratio_max = limits.ratio_max, .body_bytes_max = BODY_BYTES_MAX});
}

void register_sampling(http::Router& router, double ratio) {
    const auto answer = [](double share, const http::Request&) {
        JsonWriter json;
        json.begin_object().field("strategyType", "PROBABILISTIC").key("probabilisticSampling");
        json.begin_object().field("samplingRate", share).end_object().end_object();
        return http::json_response(json.take());
    };
    http::add_routes<double>(
        router, ratio,
        {{"GET", "/sampling", http::Access::open, answer}, {"GET", "/api/sampling", http::Access::open, answer}});
    // SamplingStrategyResponse: 1 strategyType (0: probabilistic)   2 probabilisticSampling {1 samplingRate}
    const auto strategy = [ratio](const http::Request&, std::string_view) {
        std::string probabilistic;
        codec::ProtoWriter(probabilistic).float64(1, ratio);
        http::GrpcReply reply;
        codec::ProtoWriter(reply.body).bytes(2, probabilistic);
        return reply;
    };
    constexpr uint64_t REQUEST_BYTES_MAX = 64 << 10;  // it holds a service name
    http::add_grpc_method(router, "/jaeger.api_v2.SamplingManager/GetSamplingStrategy", http::Access::open, strategy,
                          {.message_bytes_max = REQUEST_BYTES_MAX});
}

}  // namespace belfry::ingest::jaeger
