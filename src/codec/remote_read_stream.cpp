#include "codec/remote_read_stream.h"

#include "base/hash.h"
#include "codec/protobuf.h"

namespace belfry::codec {
namespace {

constexpr size_t READ_FRAME_BYTES_MAX = 64 << 20;  // Prometheus aims at 1 MiB

/// Prometheus appends the text of an error to a response that has begun.
Error bad_read_frame(std::string_view rest) {
    rest = rest.substr(0, 300);
    if (rest.size() > 4 &&
        std::all_of(rest.begin(), rest.end(), [](char c) { return c == '\n' || (c >= ' ' && c <= '~'); }))
        return make_error(Code::corrupt, "the response ended with an error: {}", rest.substr(0, rest.find('\n')));
    return make_error(Code::corrupt, "the response has a truncated or corrupt frame");
}

bool decode_chunked_series(std::string_view message, ChunkedSeries& out) {
    ProtoReader series(message);
    while (series.next()) {
        if (series.field() > 2) continue;
        ProtoReader fields(series.bytes());
        if (series.field() == 1) {
            model::Label& label = out.labels.emplace_back();
            while (fields.next()) {
                if (fields.field() == 1) label.name = fields.bytes();
                if (fields.field() == 2) label.value = fields.bytes();
            }
        } else {
            ChunkedSeries::Chunk& chunk = out.chunks.emplace_back();
            while (fields.next()) {
                if (fields.field() == 3) chunk.encoding = fields.uint64();
                if (fields.field() == 4) chunk.bytes = fields.bytes();
            }
        }
        if (!fields.ok()) return false;
    }
    return series.ok();
}

Status visit_read_frame(std::string_view message, const RemoteReadStream::Visit& visit) {
    ProtoReader response(message);
    while (response.next()) {
        if (response.field() != 1) continue;
        ChunkedSeries series;
        if (!decode_chunked_series(response.bytes(), series))
            return make_error(Code::corrupt, "malformed ChunkedSeries message");
        TRY(visit(series));
    }
    return response.ok() ? Status() : make_error(Code::corrupt, "malformed ChunkedReadResponse message");
}

}  // namespace

std::string encode_streamed_read_request(const model::Matchers& matchers, model::TimeRange range) {
    constexpr uint64_t STREAMED_XOR_CHUNKS = 1;
    std::string query;
    ProtoWriter fields(query);
    fields.int64(1, range.from_ms);
    fields.int64(2, range.to_ms - 1);
    for (const model::Matcher& matcher : matchers) {
        std::string message;
        ProtoWriter writer(message);
        writer.varint(1, static_cast<uint64_t>(matcher.op()));  // both enums have the same order
        writer.bytes(2, matcher.name());
        writer.bytes(3, matcher.value());
        fields.bytes(3, message);
    }
    std::string out;
    ProtoWriter request(out);
    request.bytes(1, query);
    request.varint(2, STREAMED_XOR_CHUNKS);
    return out;
}

Status RemoteReadStream::add(std::string_view bytes, const Visit& visit) {
    pending_ += bytes;
    std::string_view rest = pending_;
    while (true) {
        ByteReader reader(rest);
        uint64_t size = 0;
        uint32_t swapped_crc = 0;
        if (!reader.varint(&size) || !reader.le(&swapped_crc) || reader.left() < size) break;
        const std::string_view message(reader.position(), size);
        if (crc32c(message) != __builtin_bswap32(swapped_crc)) return bad_read_frame(rest);
        TRY(visit_read_frame(message, visit));
        rest = {message.data() + size, reader.left() - size};
    }
    if (rest.size() > READ_FRAME_BYTES_MAX)
        return make_error(Code::too_large, "a frame of the response exceeds {} bytes", READ_FRAME_BYTES_MAX);
    pending_.erase(0, pending_.size() - rest.size());
    return {};
}

Status RemoteReadStream::finish() const {
    return pending_.empty() ? Status() : bad_read_frame(pending_);
}

}  // namespace belfry::codec
