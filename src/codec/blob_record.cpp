#include "codec/blob_record.h"

#include "base/bytes.h"
#include "codec/compress.h"
#include "codec/protobuf.h"
#include "codec/span_record.h"

namespace belfry::codec {
namespace {

enum Field : uint32_t {
    KEY = 1,
    METADATA = 2,
    CONTENT = 3,
    TRACE_ID = 16,
    SPAN_ID = 17,
    TIME_MS = 18,
    CONTENT_BYTES = 19,
};

Error bad(std::string_view what) {
    return make_error(Code::corrupt, "blob record: {}", what);
}

template <size_t N>
std::string_view bytes_of(const std::array<uint8_t, N>& id) {
    return {reinterpret_cast<const char*>(id.data()), N};
}

template <size_t N>
bool read_id(std::string_view bytes, std::array<uint8_t, N>& id) {
    if (bytes.size() != N) return false;
    std::memcpy(id.data(), bytes.data(), N);
    return true;
}

std::pair<std::string_view, std::string_view> read_pair(std::string_view message, bool& ok) {
    std::pair<std::string_view, std::string_view> out;
    ProtoReader reader(message);
    while (reader.next()) {
        if (reader.field() == 1) out.first = reader.bytes();
        if (reader.field() == 2) out.second = reader.bytes();
    }
    ok &= reader.ok();
    return out;
}

bool read_message(std::string_view message, BlobRecord& out) {
    bool ok = true;
    ProtoReader reader(message);
    while (reader.next()) {
        switch (reader.field()) {
            case KEY: out.key = reader.bytes(); break;
            case METADATA: out.metadata.push_back(read_pair(reader.bytes(), ok)); break;
            case CONTENT: out.stored_content = reader.bytes(); break;
            case TRACE_ID: ok &= read_id(reader.bytes(), out.trace_id); break;
            case SPAN_ID: ok &= read_id(reader.bytes(), out.span_id); break;
            case TIME_MS: out.time_ms = reader.int64(); break;
            case CONTENT_BYTES:
                out.content_bytes = reader.uint64();
                out.compressed = true;
                break;
            default: break;
        }
    }
    if (!out.compressed) out.content_bytes = out.stored_content.size();
    return ok && reader.ok() && out.content_bytes <= BLOB_BYTES_MAX;
}

}  // namespace

std::string_view BlobRecord::metadata_of(std::string_view name) const {
    for (const auto& [its_name, value] : metadata)
        if (its_name == name) return value;
    return {};
}

std::string encode_blob_record(std::string_view tenant, const model::Blob& blob) {
    std::string packed;
    if (blob.content.size() >= BLOB_COMPRESSED_FROM) packed = compress(Coding::zstd, blob.content);
    const bool is_packed = !packed.empty() && packed.size() < blob.content.size();
    std::string out;
    put_le(out, SPAN_RECORD_VERSION);
    put_le(out, SPAN_RECORD_BLOB);
    put_sized(out, tenant);
    ProtoWriter writer(out);
    writer.bytes(KEY, blob.key);
    for (const auto& [key, value] : blob.metadata) {
        std::string pair;
        ProtoWriter pair_writer(pair);
        pair_writer.bytes(1, key);
        pair_writer.bytes(2, value);
        writer.bytes(METADATA, pair);
    }
    writer.bytes(CONTENT, is_packed ? packed : blob.content);
    if (blob.trace_id != model::TraceId{}) writer.bytes(TRACE_ID, bytes_of(blob.trace_id));
    if (blob.span_id != model::SpanId{}) writer.bytes(SPAN_ID, bytes_of(blob.span_id));
    writer.int64(TIME_MS, blob.time_ms);
    if (is_packed) writer.varint(CONTENT_BYTES, blob.content.size());
    return out;
}

namespace {

bool is_of_kind(std::string_view bytes, uint8_t kind) {
    return bytes.size() > 2 && static_cast<uint8_t>(bytes[0]) == SPAN_RECORD_VERSION &&
           static_cast<uint8_t>(bytes[1]) == kind;
}

}  // namespace

bool is_blob_record(std::string_view bytes) {
    return is_of_kind(bytes, SPAN_RECORD_BLOB);
}

bool is_span_deletion(std::string_view bytes) {
    constexpr uint8_t DELETION = 2;
    return is_of_kind(bytes, DELETION);
}

Result<BlobRecord> read_blob_record(std::string_view bytes) {
    BlobRecord out;
    if (!is_blob_record(bytes)) return bad("not a blob record");
    ByteReader reader(bytes.substr(2));
    if (!reader.sized(&out.tenant) || !read_message({reader.position(), reader.left()}, out)) return bad("truncated");
    return out;
}

Result<std::string> blob_content(const BlobRecord& record) {
    if (!record.compressed) return std::string(record.stored_content);
    Result<std::string> out =
        decompress(Coding::zstd, record.stored_content, {.bytes_max = record.content_bytes, .ratio_max = UINT64_MAX});
    if (!out) return bad(out.error().message);
    if (out->size() != record.content_bytes) return bad("content size mismatch");
    return out;
}

Result<model::Blob> decode_blob(const BlobRecord& record) {
    model::Blob out;
    out.content = TRY(blob_content(record));
    out.key = record.key;
    for (const auto& [key, value] : record.metadata)
        out.metadata.emplace_back(key, value);
    out.trace_id = record.trace_id;
    out.span_id = record.span_id;
    out.time_ms = record.time_ms;
    return out;
}

}  // namespace belfry::codec
