#pragma once

#include "capture/protocol/parser.h"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

/// The longest prefix of a message that is kept, and the longest header.
inline constexpr size_t FRAME_BYTES_MAX = 12 << 10;

/// What the first bytes of a message say about it.
struct FrameHeader {
    enum class Kind : uint8_t { need_more, invalid, valid };

    Kind kind = Kind::need_more;
    uint64_t size = 0;                    // of the whole message, header included; at least 1
    size_t keep_bytes = FRAME_BYTES_MAX;  // how much of it the parser wants to see, header included

    static FrameHeader need_more() { return {}; }
    static FrameHeader invalid() { return {Kind::invalid}; }
    static FrameHeader of(uint64_t size, size_t keep_bytes = FRAME_BYTES_MAX) {
        return {Kind::valid, size, keep_bytes};
    }
};

/// A message whose last byte has passed.
struct Frame {
    std::string_view bytes;  // from its first byte up to `keep_bytes` or a gap; valid until the next call of `Framer`
    uint64_t size = 0;
    int64_t first_ns = 0;
    int64_t last_ns = 0;

    [[nodiscard]] bool truncated() const { return bytes.size() < size; }
};

class FrameFormat {
  public:
    virtual ~FrameFormat() = default;
    /// `bytes` begin a message and may extend past its end. Called again with more bytes after `need_more`.
    [[nodiscard]] virtual FrameHeader measure(Sender sender, std::string_view bytes) const = 0;
};

/// Splits one direction of a stream into length-prefixed messages. It keeps a bounded prefix of each and skips the
/// rest, so a gap inside a message is harmless. A message that lies within one chunk is not copied.
class Framer {
  public:
    enum class Step : uint8_t {
        frame,
        need_more,  // the chunk is used up
        invalid,    // the format rejected a header
        gap,        // a header was not captured, so the position of the next message is unknown
    };

    explicit Framer(Sender sender) : sender_(sender) {}

    /// Consumes `chunk` up to the end of the next message. After `invalid` and `gap` it expects a message to begin.
    [[nodiscard]] Step next(const FrameFormat& format, Chunk& chunk, Frame& frame);
    /// Whether the next byte begins a message.
    [[nodiscard]] bool idle() const { return seen_bytes_ == 0; }
    /// Of the current message; 0 until its header is known.
    [[nodiscard]] uint64_t remaining_bytes() const {
        return header_.size > seen_bytes_ ? header_.size - seen_bytes_ : 0;
    }
    [[nodiscard]] size_t memory_bytes() const { return buffer_.capacity(); }

  private:
    [[nodiscard]] Step read_header(const FrameFormat& format, Chunk& chunk);
    void keep(std::string_view bytes);
    Step restart(Step step);

    Sender sender_;
    FrameHeader header_;
    std::string buffer_;
    uint64_t seen_bytes_ = 0;  // of the current message, kept or not
    int64_t first_ns_ = 0;
};

/// A parser of a protocol whose messages announce their size.
class FramedParser : public Parser, protected FrameFormat {
  public:
    [[nodiscard]] State feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) final;
    void fail_unanswered(const SocketClose& socket_close, ExchangeSink& sink) final;
    void expire(int64_t now_ns, ExchangeSink& sink) final;
    void close(int64_t time_ns, ExchangeSink& sink) final;
    [[nodiscard]] size_t memory_bytes() const final;
    [[nodiscard]] uint64_t remaining_bytes(Sender sender) const {
        return (sender == Sender::client ? client_ : server_).remaining_bytes();
    }

  protected:
    [[nodiscard]] virtual State on_frame(Sender sender, const Frame& frame, ExchangeSink& sink) = 0;
    /// Asked after a gap over a message boundary in the server's direction. If true, the server's bytes are skipped
    /// until the client sends again, and the parser keeps its state. Otherwise it is lost.
    [[nodiscard]] virtual bool can_skip_responses() const { return false; }
    /// Asked after a gap over a message boundary in either direction. If true, that direction resumes at `find_frame`.
    [[nodiscard]] virtual bool can_search_frames() const { return false; }
    /// A gap has hidden messages of that sender, and the search begins.
    virtual void on_frames_missed(Sender /*sender*/) {}
    /// Where a message begins; `npos` if none does.
    [[nodiscard]] virtual size_t find_frame(Sender /*sender*/, std::string_view /*bytes*/) const { return 0; }
    /// The responses to the pending requests were skipped, and ended at `end_ns`.
    virtual void on_responses_skipped(int64_t /*end_ns*/, ExchangeSink& /*sink*/) {}
    /// The socket was closed at `end_ns`: reports the pending requests as failed. `on_end` follows.
    virtual void on_socket_closed(int64_t /*end_ns*/, ExchangeSink& /*sink*/) {}
    /// In `on_socket_closed`: whose socket it was.
    [[nodiscard]] Sender closing_side() const { return closing_side_; }
    /// No more frames follow: reports or discards what is pending.
    virtual void on_end(ExchangeSink& sink) = 0;
    /// The memory of the derived class.
    [[nodiscard]] virtual size_t state_bytes() const = 0;

  private:
    void end_skipping(ExchangeSink& sink);
    State end(State state, ExchangeSink& sink);

    State state_ = State::parsing;
    Framer client_{Sender::client};
    Framer server_{Sender::server};
    Sender closing_side_ = Sender::client;
    bool has_frames_ = false;
    bool skipping_ = false;
    std::array<bool, 2> is_searching_{};  // by Sender
    int64_t skipped_ns_ = 0;
};

}  // namespace belfry::capture
