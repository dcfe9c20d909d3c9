#include "codec/span_record.h"

#include "base/bytes.h"
#include "codec/blob_record.h"
#include "codec/compress.h"
#include "codec/otlp_spans.h"

namespace belfry::codec {
namespace {

constexpr uint8_t PLAIN = 0;
constexpr uint8_t ZSTD = 1;
constexpr uint8_t DELETION = 2;
constexpr int LEVEL = -1;  // 6 % larger than with 1, in 15 % less time; the store packs spans better soon afterwards
constexpr DecompressLimits LIMITS{.bytes_max = SPAN_MESSAGE_BYTES_MAX, .ratio_max = 100'000};

Error bad(std::string_view what) {
    return make_error(Code::corrupt, "span record: {}", what);
}

/// `message` refers to `bytes` or, when it was compressed, to `room`. A deletion and a blob have none.
Status open_record(std::string_view bytes,
                   std::string& room,
                   std::string_view& tenant,
                   std::string_view& message,
                   std::optional<SpanDeletion>& deletion) {
    ByteReader reader(bytes);
    uint8_t version = 0;
    uint8_t coding = 0;
    if (!reader.le(&version) || version != SPAN_RECORD_VERSION) return bad("unknown version");
    if (!reader.le(&coding) || coding > SPAN_RECORD_BLOB) return bad("unknown encoding");
    if (!reader.sized(&tenant)) return bad("truncated");
    if (coding == SPAN_RECORD_BLOB) return {};
    if (coding == DELETION) {
        std::string_view key;
        std::string_view value;
        if (!reader.sized(&key) || !reader.sized(&value) || reader.left() != 0) return bad("truncated deletion");
        deletion = {std::string(key), std::string(value)};
        return {};
    }
    message = {reader.position(), reader.left()};
    if (coding == PLAIN) return {};
    if (Status done = decompress(Coding::zstd, message, LIMITS, room); !done.ok()) return bad(done.error().message);
    message = room;
    return {};
}

}  // namespace

std::string encode_span_deletion(std::string_view tenant, const SpanDeletion& deletion) {
    std::string out;
    put_le(out, SPAN_RECORD_VERSION);
    put_le(out, DELETION);
    put_sized(out, tenant);
    put_sized(out, deletion.key);
    put_sized(out, deletion.value);
    return out;
}

std::string encode_span_record(std::string_view tenant, std::string_view message) {
    const bool packed = message.size() >= SPAN_RECORD_COMPRESSED_FROM;
    std::string out;
    put_le(out, SPAN_RECORD_VERSION);
    put_le(out, packed ? ZSTD : PLAIN);
    put_sized(out, tenant);
    if (packed)
        out += compress(Coding::zstd, message, LEVEL);
    else
        out += message;
    return out;
}

Status decode_span_record(std::string_view bytes,
                          std::string& room,
                          std::string_view& tenant,
                          model::SpanBatch& batch) {
    batch.clear();
    std::string_view message;
    std::optional<SpanDeletion> deletion;
    TRY(open_record(bytes, room, tenant, message, deletion));
    if (Status done = decode_otlp_spans(message, batch); !done.ok()) return bad(done.error().message);
    return {};
}

Status decode_span_record(std::string_view bytes, DecodedSpans& out) {
    out.batch.clear();
    out.span_bytes.clear();
    out.deletion.reset();
    std::string_view tenant;
    std::string_view message;
    TRY(open_record(bytes, out.message, tenant, message, out.deletion));
    out.tenant = tenant;
    if (message.data() != out.message.data()) out.message = message;  // the record may be gone before the batch
    if (Status done = decode_otlp_spans(out.message, out.batch, out.span_bytes); !done.ok())
        return bad(done.error().message);
    return {};
}

}  // namespace belfry::codec
