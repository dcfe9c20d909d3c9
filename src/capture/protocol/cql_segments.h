#pragma once

#include "capture/protocol/framer.h"

#include <optional>
#include <string>

namespace belfry::capture {

/// After the handshake of CQL version 5, envelopes travel in segments: sizes and a flag, a CRC-24 of those, the payload and a
/// CRC-32. See doc/native_protocol_v5.spec in Cassandra's sources.
struct CqlSegmentHeader {
    static constexpr size_t PLAIN_BYTES = 6;
    static constexpr size_t LZ4_BYTES = 8;

    size_t header_bytes = 0;
    uint64_t payload_bytes = 0;
    uint64_t decompressed_bytes = 0;  // 0 if the payload is not compressed

    /// The checksum tells the two layouts from each other and from an envelope.
    [[nodiscard]] static std::optional<CqlSegmentHeader> parse(std::string_view bytes);
};

/// Passes the envelopes of one direction to their parser, without the segments if the connection has them.
class CqlSegmentReader {
  public:
    /// `envelopes` outlives this.
    CqlSegmentReader(Sender sender, FramedParser& envelopes) : sender_(sender), envelopes_(envelopes) {}

    /// The handshake of version 5 has ended.
    void expect_segments() { layout_ = Layout::segments; }
    [[nodiscard]] Parser::State feed(Chunk chunk, ExchangeSink& sink);
    [[nodiscard]] size_t memory_bytes() const { return buffer_.capacity(); }

  private:
    enum class Layout : uint8_t { unknown, envelopes, segments };

    [[nodiscard]] Parser::State read_header(Chunk& rest, ExchangeSink& sink);
    [[nodiscard]] Parser::State skip_missing_header(int64_t time_ns, ExchangeSink& sink);
    [[nodiscard]] Parser::State read_payload(Chunk& rest, ExchangeSink& sink);
    [[nodiscard]] Parser::State give_up(int64_t time_ns, ExchangeSink& sink);

    const Sender sender_;
    FramedParser& envelopes_;
    Layout layout_ = Layout::unknown;
    CqlSegmentHeader segment_;
    std::string buffer_;  // a header, or a compressed payload
    int64_t header_ns_ = 0;
    uint64_t skipped_left_ = 0;  // of a trailer or a missing header
    uint64_t payload_left_ = 0;
};

}  // namespace belfry::capture
