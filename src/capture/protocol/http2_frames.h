#pragma once

#include "capture/protocol/parser.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

inline constexpr std::string_view HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// RFC 9113, 4.1.
struct Http2Frame {
    enum Type : uint8_t { data, headers, priority, reset, settings, push_promise, ping, goaway, window, continuation };
    enum Flag : uint8_t { end_stream = 0x01, end_headers = 0x04, padded = 0x08, has_priority = 0x20 };
    static constexpr size_t HEADER_BYTES = 9;

    uint32_t size = 0;  // of the payload
    uint8_t type = 0;
    uint8_t flags = 0;
    uint32_t stream_id = 0;

    /// Missing bytes are taken as zeros.
    [[nodiscard]] static Http2Frame parse(std::string_view header);
    /// Whether the type is known and the size, flags and stream ID are valid for it.
    [[nodiscard]] bool is_valid() const;
    [[nodiscard]] bool has(Flag flag) const { return (flags & flag) != 0; }
    [[nodiscard]] bool has_header_block() const {
        return type == headers || type == push_promise || type == continuation;
    }
    [[nodiscard]] bool is_padded() const {
        return has(padded) && (type == data || type == headers || type == push_promise);
    }
    /// The bytes of the payload before its content: the padding's length, a priority or a promised stream ID.
    [[nodiscard]] size_t preamble_bytes() const;
};

/// Splits one direction of an HTTP/2 connection into frames, without buffering their payloads.
class Http2FrameReader {
  public:
    enum class Event : uint8_t {
        need_more,  // the chunk is used up
        content,    // `content()` is the next part of the frame's payload, without preamble and padding
        end,        // of the frame
        gap,        // frames were lost; the reader searches the later bytes for a frame
        invalid,
    };

    /// Consumes `chunk` up to the next event. The search after a gap accepts only streams near `last_stream_id`.
    [[nodiscard]] Event next(Chunk& chunk, uint32_t last_stream_id);
    [[nodiscard]] const Http2Frame& frame() const { return frame_; }
    [[nodiscard]] const Chunk& content() const { return content_; }
    /// After `gap`: the bytes that were skipped since the end of the last frame.
    [[nodiscard]] uint64_t skipped_bytes() const { return skipped_bytes_; }
    /// When the frame's first byte was seen.
    [[nodiscard]] int64_t start_ns() const { return start_ns_; }

  private:
    /// `content` once the header is complete.
    [[nodiscard]] Event read_header(Chunk& chunk);
    [[nodiscard]] Event skip_chunk(Chunk& chunk);
    /// Where a frame begins within `bytes`; `npos` if none is recognized.
    [[nodiscard]] size_t find_frame(std::string_view bytes, uint32_t last_stream_id) const;
    Chunk take(Chunk& chunk, uint64_t bytes_max);

    std::string header_;
    Http2Frame frame_;
    Chunk content_;
    int64_t start_ns_ = 0;
    uint64_t position_ = 0;  // in the payload
    uint64_t padding_bytes_ = 0;
    uint64_t skipped_bytes_ = 0;
    uint32_t full_data_bytes_ = 0;  // the largest DATA frame so far
    bool in_payload_ = false;
    bool synchronized_ = false;  // the frame boundaries are known
};

}  // namespace belfry::capture
