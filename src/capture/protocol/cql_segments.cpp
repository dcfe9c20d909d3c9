#include "capture/protocol/cql_segments.h"

#include "capture/protocol/field_reader.h"
#include "codec/lz4.h"

#include <algorithm>
#include <utility>

namespace belfry::capture {
namespace {

constexpr size_t CQL_SEGMENT_CRC_BYTES = 3;
constexpr uint64_t CQL_SEGMENT_TRAILER_BYTES = 4;
constexpr int CQL_SEGMENT_SIZE_BITS = 17;

uint64_t cql_crc24(std::string_view bytes) {
    uint64_t crc = 0x875060;
    for (const char byte : bytes) {
        crc ^= uint64_t{static_cast<uint8_t>(byte)} << 16;
        for (int bit = 0; bit < 8; ++bit)
            crc = (crc & 0x800000) != 0 ? crc << 1 ^ 0x1974f0b : crc << 1;
    }
    return crc;
}

}  // namespace

std::optional<CqlSegmentHeader> CqlSegmentHeader::parse(std::string_view bytes) {
    constexpr uint64_t SIZE_MASK = (1U << CQL_SEGMENT_SIZE_BITS) - 1;
    for (const size_t size : {PLAIN_BYTES, LZ4_BYTES}) {
        FieldReader in(bytes);
        const uint64_t fields = in.le(size - CQL_SEGMENT_CRC_BYTES);
        const uint64_t crc = in.le(CQL_SEGMENT_CRC_BYTES);
        const bool is_lz4 = size == LZ4_BYTES;
        const uint64_t flags = fields >> ((is_lz4 ? 2 : 1) * CQL_SEGMENT_SIZE_BITS);
        if (in.ok() && flags <= 1 && crc == cql_crc24(bytes.substr(0, size - CQL_SEGMENT_CRC_BYTES)))
            return CqlSegmentHeader{size, fields & SIZE_MASK, is_lz4 ? fields >> CQL_SEGMENT_SIZE_BITS & SIZE_MASK : 0};
    }
    return std::nullopt;
}

Parser::State CqlSegmentReader::feed(Chunk chunk, ExchangeSink& sink) {
    Parser::State state = Parser::State::parsing;
    while (state == Parser::State::parsing && (!chunk.bytes.empty() || chunk.missing_bytes > 0)) {
        if (layout_ == Layout::envelopes) return envelopes_.feed(sender_, chunk, sink);
        if (skipped_left_ > 0)
            skipped_left_ -= chunk.take(skipped_left_).size();
        else
            state = payload_left_ > 0 ? read_payload(chunk, sink) : read_header(chunk, sink);
    }
    return state;
}

Parser::State CqlSegmentReader::read_header(Chunk& rest, ExchangeSink& sink) {
    if (rest.bytes.empty()) return skip_missing_header(rest.time_ns, sink);
    if (buffer_.empty()) header_ns_ = rest.time_ns;
    const size_t buffered = buffer_.size();
    buffer_ += rest.bytes.substr(0, CqlSegmentHeader::LZ4_BYTES - buffered);
    const std::optional<CqlSegmentHeader> header = CqlSegmentHeader::parse(buffer_);
    rest.bytes.remove_prefix((header ? header->header_bytes : buffer_.size()) - buffered);
    if (header) {
        layout_ = Layout::segments;
        segment_ = *header;
        payload_left_ = segment_.payload_bytes;
        if (payload_left_ == 0) skipped_left_ = CQL_SEGMENT_TRAILER_BYTES;
        buffer_.clear();
    }
    if (buffer_.size() < CqlSegmentHeader::LZ4_BYTES) return Parser::State::parsing;
    if (layout_ == Layout::segments) return give_up(rest.time_ns, sink);
    layout_ = Layout::envelopes;
    return envelopes_.feed(sender_, {std::exchange(buffer_, {}), 0, header_ns_}, sink);
}

// A large envelope is split into segments of equal size. The checksum of the next captured header confirms that.
Parser::State CqlSegmentReader::skip_missing_header(int64_t time_ns, ExchangeSink& sink) {
    constexpr uint64_t REPEATED_BYTES_MIN = 1024;  // bounds the work per gap
    if (segment_.payload_bytes < REPEATED_BYTES_MIN) return give_up(time_ns, sink);
    payload_left_ = std::min(segment_.payload_bytes, envelopes_.remaining_bytes(sender_));
    if (payload_left_ == 0 || segment_.decompressed_bytes > 0 || buffer_.size() >= segment_.header_bytes)
        return give_up(time_ns, sink);
    skipped_left_ = segment_.header_bytes - buffer_.size();
    buffer_.clear();
    return Parser::State::parsing;
}

Parser::State CqlSegmentReader::read_payload(Chunk& rest, ExchangeSink& sink) {
    const Chunk part = rest.take(payload_left_);
    payload_left_ -= part.size();
    if (payload_left_ == 0) skipped_left_ = CQL_SEGMENT_TRAILER_BYTES;
    if (segment_.decompressed_bytes == 0) return envelopes_.feed(sender_, part, sink);
    // Of a large envelope, only the first segment is examined.
    if (envelopes_.remaining_bytes(sender_) == 0) {
        buffer_.reserve(segment_.payload_bytes);
        buffer_ += part.bytes;
    }
    if (payload_left_ > 0) return Parser::State::parsing;
    std::string plain;
    if (buffer_.size() < segment_.payload_bytes ||
        !codec::decompress_lz4_block(buffer_, segment_.decompressed_bytes, plain).ok())
        plain.clear();
    std::string().swap(buffer_);
    return envelopes_.feed(sender_, {plain, segment_.decompressed_bytes - plain.size(), part.time_ns}, sink);
}

// The current envelope still gets its row.
Parser::State CqlSegmentReader::give_up(int64_t time_ns, ExchangeSink& sink) {
    (void)envelopes_.feed(sender_, {{}, envelopes_.remaining_bytes(sender_), time_ns}, sink);
    sink.count_lost();
    return Parser::State::lost;
}

}  // namespace belfry::capture
