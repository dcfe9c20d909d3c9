#include "ingest/loki/listener.h"

#include "http/route_table.h"
#include "ingest/logs/line_answer.h"
#include "ingest/loki/decode.h"

namespace belfry::ingest::loki {
namespace {

struct Parts {
    LogSink& sink;
    ReceiverStats& stats;
    codec::DecompressLimits limits;
};

http::Response push(const Parts& parts, const http::Request& request) {
    const std::string_view type = request.header("content-type");
    // curl says that what it sends is a form
    const bool is_json = type.starts_with("application/json") || type.starts_with("text/") ||
                         type.starts_with("application/x-www-form-urlencoded");
    const auto named = codec::coding_from_name(request.content_encoding);
    if (!named)
        return refuse_lines(make_error(Code::invalid, "unknown Content-Encoding {}", request.content_encoding),
                            parts.stats);
    // the protobuf form is a snappy block whether the header says so or not
    const bool is_block = !is_json && *named == codec::Coding::identity;
    LineBuilder lines = parts.sink.begin(request.identity.tenant);
    if (const std::string_view key = request.header("idempotency-key"); !key.empty())
        lines.detect_retries(LineBuilder::Retries::by_key, retry_part(request, hash64(key)));
    else
        lines.detect_retries(LineBuilder::Retries::by_timestamps, retry_part(request));
    auto message = codec::decompress(is_block ? codec::Coding::snappy : *named, request.body, parts.limits);
    if (!message) return refuse_lines(message.error(), parts.stats);
    // Loki's clients can compress the snappy block once more; other clients compress the message itself
    if (!is_json && !is_block && *named != codec::Coding::snappy)
        if (auto inner = codec::decompress(codec::Coding::snappy, *message, parts.limits)) message = std::move(inner);
    const std::string_view text = lines.keep(*std::move(message));
    const Status decoded = is_json ? decode_json(text, lines) : decode_protobuf(text, lines);
    return store_lines(parts.sink, std::move(lines), request, parts.stats, decoded);
}

}  // namespace

void register_routes(http::Router& router, LogSink& sink, ReceiverStats& stats, const codec::DecompressLimits& limits) {
    http::RouteTable<Parts> rows;
    for (const char* path : {"/loki/api/v1/push", "/api/prom/push", "/insert/loki/api/v1/push"})
        rows.push_back({"POST", path, http::Access::ingest, &push, {.raw_body = true, .plain_body = true}});
    http::add_routes(router, {sink, stats, limits}, rows);
}

}  // namespace belfry::ingest::loki
