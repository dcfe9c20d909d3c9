#include "ingest/otlp/export_call.h"

#include "base/json.h"
#include "base/scope_exit.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "http/route_table.h"

namespace belfry::ingest::otlp {
namespace {

constexpr std::string_view PROTOBUF = "application/x-protobuf";
constexpr std::string_view JSON = "application/json";
constexpr int64_t RETRY_AFTER_MS = 2'000;        // a full queue drains in seconds
constexpr uint64_t BODY_BYTES_MAX = 64UL << 20;  // what OTLP recommends to take at least
constexpr size_t KEPT_BYTES_MAX = 4UL << 20;

struct Scratch {
    std::string body;      // decompressed
    std::string protobuf;  // from JSON

    void shrink() {
        for (std::string* text : {&body, &protobuf})
            if (text->capacity() > KEPT_BYTES_MAX) std::string().swap(*text);
    }
};

Scratch& scratch() {
    thread_local Scratch own;
    return own;
}

/// google.rpc.Status: 1 code, 2 message.
http::Response status_response(int http_status, http::GrpcCode code, std::string_view message, bool json) {
    http::Response out;
    out.status = http_status;
    out.content_type = json ? JSON : PROTOBUF;
    if (json) {
        JsonWriter writer;
        writer.begin_object().field("code", static_cast<int>(code)).field("message", message).end_object();
        out.body = writer.take();
    } else {
        codec::ProtoWriter writer(out.body);
        writer.varint(1, static_cast<uint64_t>(code));
        writer.bytes(2, message);
    }
    return out;
}

/// ExportXServiceResponse: 1 partial_success {1 how many were refused, 2 error_message}.
std::string response_message(const ExportOutcome& outcome) {
    std::string out;
    if (outcome.message.empty()) return out;
    std::string partial;
    if (outcome.refused > 0) codec::ProtoWriter(partial).varint(1, outcome.refused);
    codec::ProtoWriter(partial).bytes(2, outcome.message);
    codec::ProtoWriter(out).bytes(1, partial);
    return out;
}

http::Response answer(const ExportOutcome& outcome, std::string_view refused_name, bool json) {
    if (outcome.error) {
        const Error& error = *outcome.error;
        const int status = error.code == Code::too_large  ? 413
                           : may_pass(error.code)         ? 503
                           : error.code == Code::internal ? 500
                                                          : 400;
        http::Response out = status_response(status, http::grpc_code(error), error.message, json);
        if (outcome.retry_after_ms > 0) out.set_header("Retry-After", std::to_string(outcome.retry_after_ms / 1000));
        return out;
    }
    http::Response out;
    out.content_type = json ? JSON : PROTOBUF;
    if (!json) {
        out.body = response_message(outcome);
        return out;
    }
    JsonWriter writer;
    writer.begin_object();
    if (!outcome.message.empty()) {
        writer.key("partialSuccess").begin_object();
        if (outcome.refused > 0) writer.field(refused_name, std::to_string(outcome.refused));
        writer.field("errorMessage", outcome.message).end_object();
    }
    out.body = writer.end_object().take();
    return out;
}

std::string_view media_type(std::string_view content_type) {
    std::string_view type = content_type.substr(0, content_type.find(';'));
    while (!type.empty() && type.back() == ' ')
        type.remove_suffix(1);
    return type;
}

http::Response take_http(const Signal& signal, const http::Request& request) {
    const std::string_view type = media_type(request.header("content-type"));
    const bool json = type == JSON;
    const auto refuse = [&](int status, http::GrpcCode code, std::string_view reason, const std::string& message) {
        signal.stats.refused(reason, 1, message, "");
        return status_response(status, code, message, json);
    };
    if (!json && type != PROTOBUF && type != "application/protobuf")
        return refuse(415, http::GrpcCode::invalid_argument, "content_type",
                      fmt::format("unsupported content type {}; expected application/x-protobuf or application/json",
                                  type.empty() ? "(none)" : type.substr(0, 100)));
    const std::optional<codec::Coding> coding = codec::coding_from_name(request.content_encoding);
    if (!coding)
        return refuse(415, http::GrpcCode::invalid_argument, "content_encoding",
                      fmt::format("unknown Content-Encoding {}; expected gzip, deflate, zstd or snappy",
                                  request.content_encoding.substr(0, 40)));
    Scratch& own = scratch();
    const ScopeExit shrink([&own] { own.shrink(); });
    std::string_view message = request.body;
    if (*coding != codec::Coding::identity) {
        if (Status status = codec::decompress(*coding, request.body, signal.limits, own.body); !status) {
            const bool large = status.error().code == Code::too_large;
            return refuse(large ? 413 : 400, http::grpc_code(status.error()), large ? "too_large" : "compression",
                          status.error().message);
        }
        message = own.body;
    }
    if (json) {
        constexpr std::string_view BYTE_ORDER_MARK = "\xEF\xBB\xBF";
        if (message.starts_with(BYTE_ORDER_MARK)) message.remove_prefix(BYTE_ORDER_MARK.size());
        if (Status status = codec::json_to_protobuf(message, signal.request, own.protobuf); !status)
            return refuse(400, http::GrpcCode::invalid_argument, "malformed", status.error().message);
        message = own.protobuf;
    }
    return answer(signal.take(message, request, request.body.size()), signal.refused_name, json);
}

http::GrpcReply answer_call(const ExportOutcome& outcome) {
    if (!outcome.error) return {.body = response_message(outcome)};
    // a client repeats RESOURCE_EXHAUSTED only when it is told when
    return http::GrpcReply::refuse(http::grpc_code(*outcome.error), outcome.error->message, outcome.retry_after_ms);
}

}  // namespace

ExportOutcome refuse_export(Error error, std::string_view reason, ReceiverStats& stats) {
    stats.refused(reason, 1, error.message, "");
    const bool passes = may_pass(error.code);
    return {.error = std::move(error), .reason = reason, .retry_after_ms = passes ? RETRY_AFTER_MS : 0};
}

void register_export(http::Router& router,
                     std::initializer_list<std::string_view> paths,
                     std::string_view grpc_path,
                     const Signal& signal) {
    http::RouteTable<Signal> rows;
    for (const std::string_view path : paths)
        rows.push_back({"POST",
                        std::string(path),
                        http::Access::ingest,
                        take_http,
                        {.raw_body = true, .body_bytes_max = BODY_BYTES_MAX}});
    http::add_routes(router, signal, rows);
    http::add_grpc_method(router, std::string(grpc_path), http::Access::ingest,
                          [signal](const http::Request& request, std::string_view message) {
                              return answer_call(signal.take(message, request, request.body.size()));
                          },
                          {.message_bytes_max = signal.limits.bytes_max,
                           .ratio_max = signal.limits.ratio_max,
                           .body_bytes_max = BODY_BYTES_MAX});
}

}  // namespace belfry::ingest::otlp
