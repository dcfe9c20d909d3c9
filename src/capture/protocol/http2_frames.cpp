#include "capture/protocol/http2_frames.h"

#include "capture/protocol/field_reader.h"

namespace belfry::capture {
namespace {

/// Peers can agree on larger frames, but a search for a frame boundary does not accept them.
constexpr uint32_t DEFAULT_FRAME_BYTES_MAX = 16384;
/// Extension frames, such as ALTSVC, ORIGIN and PRIORITY_UPDATE, have low type numbers. Envoy's METADATA is 0x4d.
constexpr uint8_t EXTENSION_TYPE_MAX = 0x4d;
constexpr uint8_t PREFACE_TYPE = 0xff;  // the reader skips the preface as if it were a frame

struct FrameRule {
    enum class Stream : uint8_t { required, forbidden, optional };
    uint8_t flags;
    Stream stream;
    uint32_t size_min;
    uint32_t size_max;
};
/// By type (RFC 9113, 6).
constexpr FrameRule FRAME_RULES[] = {
    {0x09, FrameRule::Stream::required, 0, UINT32_MAX}, {0x2d, FrameRule::Stream::required, 0, UINT32_MAX},
    {0x00, FrameRule::Stream::required, 5, 5},          {0x00, FrameRule::Stream::required, 4, 4},
    {0x01, FrameRule::Stream::forbidden, 0, 6 * 32},    {0x0c, FrameRule::Stream::required, 4, UINT32_MAX},
    {0x01, FrameRule::Stream::forbidden, 8, 8},         {0x00, FrameRule::Stream::forbidden, 8, UINT32_MAX},
    {0x00, FrameRule::Stream::optional, 4, 4},          {0x04, FrameRule::Stream::required, 0, UINT32_MAX},
};

bool is_frame_after_gap(const Http2Frame& frame) {
    return frame.is_valid() && frame.size <= DEFAULT_FRAME_BYTES_MAX;
}

}  // namespace

Http2Frame Http2Frame::parse(std::string_view header) {
    FieldReader reader(header);
    return {.size = static_cast<uint32_t>(reader.be(3)),
            .type = reader.u8(),
            .flags = reader.u8(),
            .stream_id = static_cast<uint32_t>(reader.be(4))};
}

bool Http2Frame::is_valid() const {
    if (type >= std::size(FRAME_RULES) || stream_id >> 31 != 0) return false;
    const FrameRule& rule = FRAME_RULES[type];
    const bool stream_fits =
        rule.stream == FrameRule::Stream::optional || (rule.stream == FrameRule::Stream::required) == (stream_id != 0);
    return stream_fits && (flags & ~rule.flags) == 0 && size >= rule.size_min && size <= rule.size_max &&
           size >= preamble_bytes() && (type != settings || size % 6 == 0);
}

size_t Http2Frame::preamble_bytes() const {
    return (is_padded() ? 1U : 0U) + (type == headers && has(has_priority) ? 5U : 0U) +
           (type == push_promise ? 4U : 0U);
}

Http2FrameReader::Event Http2FrameReader::next(Chunk& chunk, uint32_t last_stream_id) {
    if (skipped_bytes_ > 0 && header_.empty() && !is_frame_after_gap(Http2Frame::parse(chunk.bytes))) {
        if (const size_t at = find_frame(chunk.bytes, last_stream_id); at != std::string_view::npos) {
            skipped_bytes_ += chunk.take(at).size();
            return Event::gap;
        }
    }
    if (!in_payload_)
        if (const Event event = read_header(chunk); event != Event::content) return event;
    while (position_ < frame_.size) {
        if (chunk.bytes.empty() && chunk.missing_bytes == 0) return Event::need_more;
        if (position_ == 0 && frame_.is_padded() && !chunk.bytes.empty()) {
            padding_bytes_ = static_cast<uint8_t>(chunk.bytes[0]);
            if (frame_.preamble_bytes() + padding_bytes_ > frame_.size) return Event::invalid;
        }
        const uint64_t content_end = frame_.size - padding_bytes_;
        if (position_ < frame_.preamble_bytes()) {
            take(chunk, frame_.preamble_bytes() - position_);
        } else if (position_ < content_end) {
            content_ = take(chunk, content_end - position_);
            return Event::content;
        } else {
            take(chunk, frame_.size - position_);
        }
    }
    in_payload_ = false;
    return Event::end;
}

Http2FrameReader::Event Http2FrameReader::read_header(Chunk& chunk) {
    if (header_.empty()) start_ns_ = chunk.time_ns;
    const std::string_view part = chunk.bytes.substr(0, Http2Frame::HEADER_BYTES - header_.size());
    header_.append(part);
    chunk.bytes.remove_prefix(part.size());
    if (header_.size() < Http2Frame::HEADER_BYTES)
        return chunk.missing_bytes > 0 ? skip_chunk(chunk) : Event::need_more;

    frame_ = Http2Frame::parse(header_);
    if (HTTP2_PREFACE.starts_with(header_)) {
        frame_ = {.size = HTTP2_PREFACE.size() - Http2Frame::HEADER_BYTES, .type = PREFACE_TYPE};
    } else if (!synchronized_) {
        if (!is_frame_after_gap(frame_)) return skip_chunk(chunk);
    } else if (!frame_.is_valid()) {
        const bool is_extension = frame_.type > Http2Frame::continuation && frame_.type <= EXTENSION_TYPE_MAX;
        if (!is_extension || frame_.size > DEFAULT_FRAME_BYTES_MAX) return Event::invalid;
    }
    header_.clear();
    if (frame_.type == Http2Frame::data) full_data_bytes_ = std::max(full_data_bytes_, frame_.size);
    position_ = padding_bytes_ = skipped_bytes_ = 0;
    in_payload_ = synchronized_ = true;
    return Event::content;
}

Http2FrameReader::Event Http2FrameReader::skip_chunk(Chunk& chunk) {
    skipped_bytes_ += header_.size() + chunk.bytes.size() + chunk.missing_bytes;
    header_.clear();
    synchronized_ = false;
    chunk = {.time_ns = chunk.time_ns};
    return Event::gap;
}

size_t Http2FrameReader::find_frame(std::string_view bytes, uint32_t last_stream_id) const {
    constexpr int64_t STREAM_ID_DISTANCE_MAX = 2048;
    const auto is_near = [&](const Http2Frame& frame) {
        return frame.stream_id % 2 == 1 &&
               std::abs(int64_t{frame.stream_id} - last_stream_id) <= STREAM_ID_DISTANCE_MAX;
    };
    for (size_t at = 0; at + Http2Frame::HEADER_BYTES <= bytes.size(); ++at) {
        // The high byte of the size, the type and the low byte of the stream ID rule out most positions.
        if (bytes[at] != 0 || static_cast<uint8_t>(bytes[at + 3]) > Http2Frame::headers || bytes[at + 8] % 2 == 0)
            continue;
        const Http2Frame frame = Http2Frame::parse(bytes.substr(at));
        // Binary integers resemble short DATA frames.
        const bool is_full = frame.type == Http2Frame::data && frame.size == full_data_bytes_;
        if (frame.size == 0 || (frame.flags == 0 && !is_full) || !is_frame_after_gap(frame) || !is_near(frame))
            continue;
        const size_t end = at + Http2Frame::HEADER_BYTES + frame.size;
        if (end + Http2Frame::HEADER_BYTES > bytes.size()) {
            if (is_full || end == bytes.size()) return at;
        } else if (const Http2Frame next = Http2Frame::parse(bytes.substr(end));
                   next.is_valid() && (next.stream_id == 0 || is_near(next))) {
            return at;
        }
    }
    return std::string_view::npos;
}

Chunk Http2FrameReader::take(Chunk& chunk, uint64_t bytes_max) {
    const Chunk part = chunk.take(bytes_max);
    position_ += part.size();
    return part;
}

}  // namespace belfry::capture
