#include "ingest/haystack/blob_decode.h"

#include "codec/protobuf.h"
#include "ingest/traces/span_builder.h"
#include "model/text_id.h"

namespace belfry::ingest::haystack {
namespace {

using codec::ProtoReader;

constexpr uint32_t TRACE_OF_OLDER = 4;  // a field that today's message does not have

Error bad_message() {
    return make_error(Code::invalid, "the message is not a Haystack Blob");
}

bool is_of_older_client(std::string_view message) {
    ProtoReader reader(message);
    while (reader.next())
        if (reader.field() == TRACE_OF_OLDER) return true;
    return false;
}

Result<model::Blob> decode_older(std::string_view message) {
    model::Blob out;
    std::string_view service;
    std::string_view span;
    std::string_view trace;
    std::string_view type;
    bool is_response = false;
    ProtoReader reader(message);
    while (reader.next()) {
        switch (reader.field()) {
            case 1: service = reader.bytes(); break;
            case 2: span = reader.bytes(); break;
            case TRACE_OF_OLDER: trace = reader.bytes(); break;
            case 6: type = reader.bytes(); break;
            case 7: out.content = reader.bytes(); break;
            case 8: is_response = reader.uint64() == 1; break;
            default: break;
        }
    }
    if (!reader.ok()) return bad_message();
    out.key = fmt::format("{}/{}/{}/{}", service, is_response ? "RESPONSE" : "REQUEST", trace, span);
    out.metadata = {{"blob-type", is_response ? "response" : "request"}, {"content-type", std::string(type)}};
    out.trace_id = model::trace_id_of_text(trace).id;
    out.span_id = model::span_id_of_text(span).id;
    return out;
}

}  // namespace

Result<model::Blob> decode_blob(std::string_view message) {
    if (is_of_older_client(message)) return decode_older(message);
    model::Blob out;
    bool ok = true;
    ProtoReader reader(message);
    while (reader.next()) {
        if (reader.field() == 1) out.key = reader.bytes();
        if (reader.field() == 3) out.content = reader.bytes();
        if (reader.field() == 16) put_id_bytes(reader.bytes(), out.trace_id);
        if (reader.field() == 17) put_id_bytes(reader.bytes(), out.span_id);
        if (reader.field() != 2) continue;
        auto& [key, value] = out.metadata.emplace_back();
        ProtoReader pair(reader.bytes());
        while (pair.next()) {
            if (pair.field() == 1) key = pair.bytes();
            if (pair.field() == 2) value = pair.bytes();
        }
        ok &= pair.ok();
        if (key == "trace-id") out.trace_id = model::trace_id_of_text(value).id;
        if (key == "span-id") out.span_id = model::span_id_of_text(value).id;
    }
    if (!ok || !reader.ok()) return bad_message();
    return out;
}

}  // namespace belfry::ingest::haystack
