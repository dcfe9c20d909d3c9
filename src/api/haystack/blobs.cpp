#include "api/haystack/blobs.h"

#include "api/query_context.h"
#include "base/text.h"
#include "base/utf8.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "http/route_table.h"
#include "model/span_text.h"

namespace belfry::api {
namespace {

using Answer = Result<http::Response>;
using codec::BlobRecord;

constexpr size_t LIST_MAX = 200;  // of one trace
constexpr size_t PREVIEW_BYTES = 2'000;
constexpr std::string_view LINK = "/getBlob/";

bool is_text(std::string_view content) {
    const auto is_control = [](char c) {
        return static_cast<unsigned char>(c) < ' ' && c != '\n' && c != '\r' && c != '\t';
    };
    return is_utf8(content) && std::none_of(content.begin(), content.end(), is_control);
}

/// What a browser may be told of a body that anybody has sent: types that it runs nothing of.
std::string_view safe_type(std::string_view type, std::string_view content) {
    static constexpr std::string_view SHOWN[] = {"image/png", "image/jpeg", "image/gif", "image/webp"};
    const std::string plain = plain_content_type(type);
    const std::string_view name = std::string_view(plain).substr(0, plain.find(';'));
    for (const std::string_view shown : SHOWN)
        if (name == shown) return shown;
    if (!is_text(content)) return "application/octet-stream";
    return name == "application/json" ? "application/json" : "text/plain; charset=utf-8";
}

/// Haystack's older client for Node names a blob /getBlob/SERVICE/REQUEST/TRACE/PARENT/SPAN in its span. The parent is left
/// out: the blob comes without it (ingest/haystack/blob_decode.h).
std::string without_parent(std::string_view key) {
    std::vector<std::string_view> parts;
    for (size_t begin = 0; begin <= key.size();) {
        const size_t end = std::min(key.find('/', begin), key.size());
        parts.push_back(key.substr(begin, end - begin));
        begin = end + 1;
    }
    if (parts.size() != 5 || (parts[1] != "REQUEST" && parts[1] != "RESPONSE")) return std::string(key);
    return fmt::format("{}/{}/{}/{}", parts[0], parts[1], parts[2], parts[4]);
}

Answer one(const BlobParts& parts, const http::Request& request) {
    query::Context context = query_context(request, parts.traces.limits, parts.traces.clock);
    http::Response out;
    TRY(parts.blobs.find(context, without_parent(request.path_params.at("key")), [&](const BlobRecord& blob) -> Status {
        out.body = TRY(codec::blob_content(blob));
        out.content_type = safe_type(blob.metadata_of("content-type"), out.body);
        return {};
    }));
    out.set_header("Content-Security-Policy", "default-src 'none'; sandbox");
    if (out.content_type == "application/octet-stream") out.set_header("Content-Disposition", "attachment");
    return out;
}

// ------------------------------------------------------------------ the blobs of a span

/// Texts of a span's attributes that name a blob: "request-blob", "response-blob", as Haystack's clients write them.
void add_keys(const model::SpanBatch& trace, const model::Span& span, std::map<std::string, model::SpanId>& to) {
    constexpr std::string_view END = "-blob";
    for (const model::Attribute& attribute : trace.attributes_of(span.attributes)) {
        if (attribute.value.kind != model::ValueKind::text) continue;
        const std::string_view value = attribute.value.text;
        if (value.starts_with(LINK))
            to.emplace(without_parent(value.substr(LINK.size())), span.span_id);
        else if (attribute.key.ends_with(END))
            to.emplace(value, span.span_id);
    }
}

struct Wanted {
    model::TraceId trace_id{};
    std::optional<model::SpanId> span_id;
};

Result<Wanted> wanted_of(const http::Request& request) {
    Wanted out;
    out.trace_id = TRY(model::parse_trace_id(request.param("trace").value_or("")));
    if (const auto text = request.param("span")) {
        const model::TraceId id = TRY(model::parse_trace_id(*text));
        if (text->size() > 16) return make_error(Code::invalid, "a span ID must be 1 to 16 hexadecimal digits");
        std::copy(id.begin() + 8, id.end(), out.span_id.emplace().begin());
    }
    return out;
}

struct Shown {
    int64_t time_ms = 0;
    std::string json;
};

Result<std::string> describe(const BlobRecord& blob, const model::SpanId& span_id) {
    const std::string content = TRY(codec::blob_content(blob));
    const bool text = is_text(content);
    JsonWriter json;
    json.begin_object()
        .field("key", blob.key)
        .field("span", model::hex_of(span_id))
        .field("type", blob.metadata_of("blob-type"))
        .field("content_type", blob.metadata_of("content-type"))
        .field("bytes", blob.content_bytes)
        .field("time_ms", blob.time_ms)
        .field("text", text);
    if (text) {
        const std::string_view begin = std::string_view(content).substr(0, PREVIEW_BYTES);
        json.field("preview", begin.substr(0, utf8_prefix(begin)));
    }
    json.end_object();
    return json.take();
}

Answer list(const BlobParts& parts, const http::Request& request) {
    const Wanted wanted = TRY(wanted_of(request));
    std::map<std::string, Shown> shown;  // by key
    uint64_t more = 0;
    const auto show = [&](const BlobRecord& blob, const model::SpanId& span_id) -> Status {
        if (wanted.span_id && *wanted.span_id != span_id) return {};
        if (shown.size() >= LIST_MAX) {
            ++more;
            return {};
        }
        std::string json = TRY(describe(blob, span_id));
        shown.try_emplace(std::string(blob.key), Shown{blob.time_ms, std::move(json)});
        return {};
    };
    std::map<std::string, model::SpanId> keys;  // that spans name
    query::Context context = query_context(request, parts.traces.limits, parts.traces.clock);
    TRY(parts.traces.source.find(context, wanted.trace_id, [&](const model::SpanBatch& trace) {
        for (const model::Span& span : trace.spans)
            add_keys(trace, span, keys);
    }));
    for (const auto& [key, span_id] : keys) {
        const Status found =
            parts.blobs.find(context, key, [&, id = span_id](const BlobRecord& blob) { return show(blob, id); });
        if (!found && found.error().code != Code::not_found) return found.error();
    }
    TRY(parts.blobs.of_trace(context, wanted.trace_id, [&](const BlobRecord& blob) -> Status {
        return keys.contains(std::string(blob.key)) ? Status() : show(blob, blob.span_id);
    }));
    std::vector<const Shown*> by_time;
    for (const auto& [key, blob] : shown)
        by_time.push_back(&blob);
    std::stable_sort(by_time.begin(), by_time.end(),
                     [](const Shown* a, const Shown* b) { return a->time_ms < b->time_ms; });
    JsonWriter json;
    json.begin_object().key("blobs").begin_array();
    for (const Shown* blob : by_time)
        json.raw(blob->json);
    json.end_array().field("more", more).end_object();
    return http::json_response(json.take());
}

// ------------------------------------------------------------------ Haystack's agent

std::string wanted_key(std::string_view message) {
    std::string out;
    codec::ProtoReader reader(message);  // BlobSearch: 1 key
    while (reader.next())
        if (reader.field() == 1) out = reader.bytes();
    return out;
}

/// BlobReadResponse: 1 blob   2 code (0 success, 1 unknown error)   3 error_message; Blob as in codec/blob_record.h.
http::GrpcReply read(const BlobParts& parts, const http::Request& request, std::string_view message) {
    query::Context context = query_context(request, parts.traces.limits, parts.traces.clock);
    http::GrpcReply out;
    codec::ProtoWriter answer(out.body);
    const Status found = parts.blobs.find(context, wanted_key(message), [&](const BlobRecord& blob) -> Status {
        std::string encoded;
        codec::ProtoWriter writer(encoded);
        writer.bytes(1, blob.key);
        for (const auto& [key, value] : blob.metadata) {
            std::string pair;
            codec::ProtoWriter(pair).bytes(1, key);
            codec::ProtoWriter(pair).bytes(2, value);
            writer.bytes(2, pair);
        }
        writer.bytes(3, TRY(codec::blob_content(blob)));
        answer.bytes(1, encoded);
        return {};
    });
    if (found.ok()) return out;
    answer.varint(2, 1);
    answer.bytes(3, found.error().message);
    return out;
}

/// FormattedBlobReadResponse: 1 data, which is empty when there is no such blob.
http::GrpcReply read_as_string(const BlobParts& parts, const http::Request& request, std::string_view message) {
    query::Context context = query_context(request, parts.traces.limits, parts.traces.clock);
    http::GrpcReply out;
    const Status found = parts.blobs.find(context, wanted_key(message), [&](const BlobRecord& blob) -> Status {
        const std::string content = TRY(codec::blob_content(blob));
        if (!is_utf8(content))
            return make_error(Code::invalid, "{} is not UTF-8 text: fetch it with the read method", blob.key);
        codec::ProtoWriter(out.body).bytes(1, content);
        return {};
    });
    if (found.ok() || found.error().code == Code::not_found) return out;
    return http::GrpcReply::refuse(http::grpc_code(found.error()), found.error().message);
}

}  // namespace

void add_blob_routes(http::Router& router, const BlobParts& parts) {
    using http::Access;
    const http::RouteTable<BlobParts> rows = {
        {"GET", "/api/v1/belfry/blobs", Access::read, list},
        {"GET", "/api/v1/belfry/blobs/*key", Access::read, one},
        {"GET", "/getBlob/*key", Access::read, one},
    };
    http::add_routes(router, parts, rows);
    constexpr http::GrpcLimits LIMITS{.message_bytes_max = 64 << 10, .ratio_max = 100};
    const auto add = [&](const char* name, auto method) {
        http::add_grpc_method(
            router, name, Access::read,
            [parts, method](const http::Request& request, std::string_view message) {
                return method(parts, request, message);
            },
            LIMITS);
    };
    add("/BlobAgent/read", read);
    add("/BlobAgent/readBlobAsString", read_as_string);
}

}  // namespace belfry::api
