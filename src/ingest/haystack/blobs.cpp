#include "ingest/haystack/blobs.h"

#include "codec/protobuf.h"
#include "http/content_encoding.h"
#include "http/grpc.h"
#include "http/route_table.h"
#include "ingest/haystack/blob_decode.h"
#include "ingest/http_answer.h"
#include "ingest/traces/span_answer.h"
#include "model/text_id.h"

namespace belfry::ingest::haystack {
namespace {

struct Parts {
    BlobSink sink;
    ReceiverStats& stats;
    http::DecodeLimits limits;
};

Status take(const Parts& parts, const http::Request& request, Result<model::Blob> blob) {
    if (!blob) return report_request(std::move(blob).error(), parts.stats);
    if (Status stored = parts.sink(request.identity.tenant, *std::move(blob)); !stored)
        return report_request(std::move(stored).error(), parts.stats);
    parts.stats.accepted(1, request.body.size(), request.remote_address);
    return {};
}

/// DispatchResult: 1 code (0 success, 1 unknown error, 2 rate limit, 3 too large), 2 error_message.
http::GrpcReply dispatch_result(const Status& stored) {
    http::GrpcReply out;
    if (stored.ok()) return out;
    const Code code = stored.error().code;
    codec::ProtoWriter writer(out.body);
    writer.varint(1, code == Code::too_large ? 3 : may_pass(code) ? 2 : 1);
    writer.bytes(2, stored.error().message);
    return out;
}

/// `type`: request or response; `trace` and `span`: whose it is, as its spans are sent.
Result<model::Blob> blob_of(const http::Request& request, const http::DecodeLimits& limits) {
    model::Blob out;
    out.key = request.path_params.at("key");
    out.content = request.body;
    // Without the header, a body that looks compressed is stored as it is.
    if (!request.content_encoding.empty())
        out.content = TRY(http::decode_content(request.content_encoding, std::move(out.content), limits));
    if (const std::string type(request.header("content-type")); !type.empty())
        out.metadata.emplace_back("content-type", type);
    if (const auto type = request.query.get("type")) out.metadata.emplace_back("blob-type", *type);
    const auto trace = request.query.get("trace");
    const auto span = request.query.get("span");
    if (span && !trace) return make_error(Code::invalid, "the span parameter requires the trace parameter");
    if (trace) out.trace_id = model::trace_id_of_text(*trace).id;
    if (span) out.span_id = model::span_id_of_text(*span).id;
    return out;
}

http::Response blob_response(const Status& stored) {
    return stored ? http::empty_response() : render(answer_of(stored.error()));
}

http::Response post(const Parts& parts, const http::Request& request) {
    if (!http::coding_of_body(request.content_encoding, request.body))
        return text_answer(415, "unknown Content-Encoding");
    return blob_response(take(parts, request, blob_of(request, parts.limits)));
}

/// A Blob message, as a forwarding Belfry sends it.
http::Response post_message(const Parts& parts, const http::Request& request) {
    if (!request.header("content-type").starts_with("application/x-protobuf"))
        return text_answer(415,
                           "send the body to /api/v1/belfry/blobs/KEY, or a Blob message as application/x-protobuf");
    return blob_response(take(parts, request, decode_blob(request.body)));
}

}  // namespace

void register_blob_routes(http::Router& router,
                          const BlobSink& sink,
                          ReceiverStats& stats,
                          const codec::DecompressLimits& limits,
                          uint64_t content_bytes_max) {
    const Parts parts{sink, stats, {limits.bytes_max, limits.ratio_max}};
    const uint64_t body_bytes_max = content_bytes_max + 2 * BlobWriter::METADATA_BYTES_MAX;
    const http::RouteTable<Parts> rows = {
        {"POST PUT",
         "/api/v1/belfry/blobs/*key",
         http::Access::ingest,
         post,
         {.raw_body = true, .plain_body = true, .body_bytes_max = body_bytes_max}},
        {"POST",
         "/api/v1/belfry/blobs",
         http::Access::ingest,
         post_message,
         {.raw_body = true, .plain_body = true, .body_bytes_max = body_bytes_max}},
    };
    http::add_routes(router, parts, rows);
    http::add_grpc_method(
        router, "/BlobAgent/dispatch", http::Access::ingest,
        [parts](const http::Request& request, std::string_view message) {
            return dispatch_result(take(parts, request, decode_blob(message)));
        },
        {.message_bytes_max = limits.bytes_max, .ratio_max = limits.ratio_max, .body_bytes_max = body_bytes_max});
}

}  // namespace belfry::ingest::haystack
